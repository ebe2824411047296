package protocol

import (
	"context"
	"io"
)

// asker sends one version 2 request and returns the response.
type asker func(ctx context.Context, request string) (io.ReadCloser, error)

// listRefs lists one branch, or for the tags if branch is empty. If the branch does not exist, it lists all others, to
// tell a deleted branch from an empty repository.
func listRefs(ctx context.Context, ad advertisement, ask asker, branch string) (refScan, error) {
	scan := refScan{branch: branch}
	prefixes := []string{"refs/heads/" + branch, "refs/heads/"}
	if branch == "" {
		prefixes = []string{tagsPrefix}
	}
	for _, prefix := range prefixes {
		if err := listInto(ctx, ask, listRequest(ad, prefix), &scan); err != nil {
			return scan, err
		}
		if scan.commit != "" || scan.otherCount > 0 {
			break
		}
	}
	return scan, nil
}

func listInto(ctx context.Context, ask asker, request string, scan *refScan) error {
	answer, err := ask(ctx, request)
	if err != nil {
		return err
	}
	defer answer.Close()
	return readListing(answer, scan)
}
