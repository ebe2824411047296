package protocol

import (
	"context"
	"io"
)

// roundTripper sends one version 2 request and returns the response.
type roundTripper func(ctx context.Context, request string) (io.ReadCloser, error)

// listRefs lists one branch, or for the tags if branch is empty. If the branch does not exist, it lists all others, to
// tell a deleted branch from an empty repository.
func listRefs(ctx context.Context, ad advertisement, send roundTripper, branch string) (refScan, error) {
	scan := refScan{branch: branch}
	prefixes := []string{"refs/heads/" + branch, "refs/heads/"}
	if branch == "" {
		prefixes = []string{tagsPrefix}
	}
	for _, prefix := range prefixes {
		if err := listInto(ctx, send, listRequest(ad, prefix), &scan); err != nil {
			return scan, err
		}
		if scan.commit != "" || scan.otherCount > 0 {
			break
		}
	}
	return scan, nil
}

func listInto(ctx context.Context, send roundTripper, request string, scan *refScan) error {
	response, err := send(ctx, request)
	if err != nil {
		return err
	}
	defer response.Close()
	return readListing(response, scan)
}
