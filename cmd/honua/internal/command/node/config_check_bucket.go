package node

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/cluster/backup"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	"github.com/honua-io/honua-gitops/internal/support/doctor"
)

// bucketTimeout bounds the test of the bucket.
const bucketTimeout = 20 * time.Second

// checkBucket adds to a report that a voter could not upload backups.
func checkBucket(ctx context.Context, file string, c *config.Config, to *doctor.Report) {
	if c.Backup.S3.Bucket == "" || !c.Cluster.Voter {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, bucketTimeout)
	defer cancel()
	bucket, err := objectstore.NewBucket(c.Backup.S3.BucketConfig())
	if err == nil {
		_, err = backup.Interruptible(ctx, func() (any, error) { return nil, bucket.Check(ctx) })
	}
	if err != nil {
		to.Valid = false
		to.Problems = append(to.Problems, doctor.Finding{Source: file, Key: doctor.BucketKey, Message: "cannot take backups: " + err.Error()})
	}
}
