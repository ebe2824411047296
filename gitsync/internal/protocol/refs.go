package protocol

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
)

const (
	// PollResponseBytes bounds the response to a poll: enough for 100,000 branches of an older server.
	PollResponseBytes = 16 << 20
	maxCapabilities   = 256
)

// refScan looks for one branch among the refs that a server lists. Without a branch it collects the tags.
type refScan struct {
	branch string
	commit string
	// others are some of the other branches that were listed, otherCount is the number of all.
	others     []string
	otherCount int
	// tags has what each tag points to, and peeled the commits of the annotated ones.
	tags, peeled map[string]string
}

// maxNamed is how many branches an error names.
const maxNamed = 5

// add takes one listed ref.
func (s *refScan) add(sha, name string) error {
	if !untrusted.IsObjectName(sha) {
		if len(sha) == 64 && strings.Trim(sha, "0123456789abcdef") == "" {
			return failure.ErrSHA256
		}
		return fmt.Errorf("%w: %q is not an object name", failure.ErrGarbage, sha)
	}
	short, isBranch := strings.CutPrefix(name, "refs/heads/")
	switch {
	case s.branch == "" && strings.HasPrefix(name, tagsPrefix):
		s.addTag(sha, strings.TrimPrefix(name, tagsPrefix))
	case !isBranch:
	case short != s.branch:
		s.otherCount++
		if len(s.others) < maxNamed && !slices.Contains(s.others, short) {
			s.others = append(s.others, short)
		}
	case s.commit != "" && s.commit != sha:
		return fmt.Errorf("%w: branch %q is listed twice", failure.ErrGarbage, s.branch)
	default:
		s.commit = sha
	}
	return nil
}

// result returns the branch's head from a complete listing, or why it has none.
func (s *refScan) result() (string, error) {
	switch {
	case s.commit != "":
		return s.commit, nil
	case s.otherCount > 0:
		return "", failure.NoBranch(s.others, s.otherCount)
	default:
		return "", failure.ErrEmptyRepository
	}
}

// advertisement is the first response of a server: its protocol version and capabilities.
type advertisement struct {
	// version is the server's protocol version: 2, or 0, which lists the refs at once.
	version      int
	capabilities map[string]string
}

func (a *advertisement) add(capability string) error {
	if len(a.capabilities) >= maxCapabilities {
		return fmt.Errorf("%w: too many capabilities", failure.ErrGarbage)
	}
	name, value, _ := strings.Cut(capability, "=")
	a.capabilities[name] = value
	return nil
}

// common writes the capabilities that every command of version 2 names. A server refuses what it did not advertise
// (gitprotocol-v2, "Capabilities"): object-format is there since Git 2.28.
func (a *advertisement) common(w *pktWriter) {
	if _, ok := a.capabilities["agent"]; ok {
		w.line("agent=honua")
	}
	if _, ok := a.capabilities["object-format"]; ok {
		w.line("object-format=sha1")
	}
}

// check refuses a server whose objects have other names than SHA-1, or that lacks a necessary command.
func (a *advertisement) check() error {
	format := a.capabilities["object-format"]
	switch format {
	case "", "sha1":
	case "sha256":
		return failure.ErrSHA256
	default:
		return fmt.Errorf("%w: it uses %s object names", failure.ErrUnsupported, untrusted.Printable(format))
	}
	if a.version == 2 {
		for _, command := range []string{"ls-refs", "fetch"} {
			if _, ok := a.capabilities[command]; !ok {
				return fmt.Errorf("%w: no %s command", failure.ErrGarbage, command)
			}
		}
	}
	return nil
}

// readAdvertisement reads a server's first response. With version 0, the refs go to scan.
func readAdvertisement(from io.Reader, scan *refScan) (advertisement, error) {
	lines := newPktReader(from)
	ad := advertisement{capabilities: map[string]string{}}
	line, kind, err := lines.next()
	if err == nil && strings.HasPrefix(string(line), "# service=") {
		_, kind, err = lines.next()
		if err == nil && kind != pktFlush {
			err = fmt.Errorf("%w: no flush after the service line", failure.ErrGarbage)
		}
		if err == nil {
			line, kind, err = lines.next()
		}
	}
	if err != nil {
		return ad, err
	}
	switch {
	case kind == pktFlush: // version 0, no refs
		return ad, nil
	case kind != pktData:
		return ad, fmt.Errorf("%w: unexpected marker", failure.ErrGarbage)
	case string(line) == "version 2":
		ad.version = 2
		err = readCapabilities(lines, &ad)
	default:
		err = readRefs(lines, line, &ad, scan)
	}
	if err != nil {
		return ad, err
	}
	return ad, ad.check()
}

func readCapabilities(lines *pktReader, ad *advertisement) error {
	for {
		line, kind, err := lines.next()
		switch {
		case err != nil:
			return err
		case kind == pktFlush:
			return nil
		case kind != pktData:
			return fmt.Errorf("%w: unexpected marker", failure.ErrGarbage)
		}
		if err := ad.add(string(line)); err != nil {
			return err
		}
	}
}

// readRefs reads the list of version 0 (and 1); line is the first of it.
func readRefs(lines *pktReader, line []byte, ad *advertisement, scan *refScan) error {
	first := true
	var kind pktKind
	var err error
	if string(line) == "version 1" {
		line, kind, err = lines.next()
	}
	for ; ; line, kind, err = lines.next() {
		switch {
		case err != nil:
			return err
		case kind == pktFlush:
			return nil
		case kind != pktData:
			return fmt.Errorf("%w: unexpected marker", failure.ErrGarbage)
		}
		text := string(line)
		if first {
			var capabilities string
			text, capabilities, _ = strings.Cut(text, "\x00")
			for capability := range strings.FieldsSeq(capabilities) {
				if err := ad.add(capability); err != nil {
					return err
				}
			}
			first = false
		}
		if err := readRef(text, scan); err != nil {
			return err
		}
	}
}

func readRef(text string, scan *refScan) error {
	sha, name, ok := strings.Cut(text, " ")
	switch {
	case sha == "shallow":
		return fmt.Errorf("%w: it is a shallow clone", failure.ErrUnsupported)
	case !ok:
		return fmt.Errorf("%w: %q is not a ref", failure.ErrGarbage, untrusted.Printable(text))
	case name == "capabilities^{}": // stands for "no refs"
		return nil
	}
	return scan.add(sha, name)
}

// listRequest builds a version 2 request for the refs that begin with prefix.
func listRequest(ad advertisement, prefix string) string {
	var w pktWriter
	w.line("command=ls-refs")
	ad.common(&w)
	w.delim()
	if prefix == tagsPrefix {
		w.line("peel")
	}
	w.line("ref-prefix %s", prefix)
	w.flush()
	return w.String()
}

// readListing reads the response to listRequest into scan.
func readListing(from io.Reader, scan *refScan) error {
	lines := newPktReader(from)
	for {
		line, kind, err := lines.next()
		switch {
		case err != nil:
			return err
		case kind == pktFlush:
			return nil
		case kind != pktData:
			return fmt.Errorf("%w: unexpected marker", failure.ErrGarbage)
		}
		sha, rest, ok := strings.Cut(string(line), " ")
		if !ok {
			return fmt.Errorf("%w: %q is not a ref", failure.ErrGarbage, untrusted.Printable(string(line)))
		}
		if sha == "unborn" {
			continue
		}
		name, attributes, _ := strings.Cut(rest, " ")
		for attribute := range strings.FieldsSeq(attributes) {
			if target, is := strings.CutPrefix(attribute, "peeled:"); is {
				if err := scan.add(target, name+peeledSuffix); err != nil {
					return err
				}
			}
		}
		if err := scan.add(sha, name); err != nil {
			return err
		}
	}
}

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
