package server

import (
	"context"
	"path/filepath"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/reconciler/auditarchive"
)

func (srv *Server) openAuditArchive(context.Context) (err error) {
	srv.auditArchive, err = auditarchive.New(auditarchive.Config{
		Directory: filepath.Join(srv.config.Cluster.DataDirectory, "audit"), MaxBytes: auditarchive.MaxBytes,
		Store: srv.cluster.Store(), Page: admin.AuditSegment, Logger: srv.component("audit"),
		CaughtUp: func() bool { return srv.cluster.Status().CaughtUp },
	})
	return err
}
