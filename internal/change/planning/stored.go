package planning

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// policyPath is the path of the normalised policy in a version. No file of an
// environment can have it, because their paths begin with environments/.
const policyPath = ".policy/deployment-policy.json"

// dialectPath is the path of the dialect in a version. A version without it is read in the first dialect.
const dialectPath = ".policy/dialect"

// ErrDialect means that only a later build can read a version.
var ErrDialect = errors.New("the content is written for a later release: upgrade this node")

// StoredVersion is one version of an environment, decoded.
type StoredVersion struct {
	// Dialect is the dialect in which the files are always read; 0 is the first. It is part of the digest, so that one
	// digest never stands for two catalogs (I6).
	Dialect model.Dialect
	// Files are those of environments/<environment>/ and environments/common/, sorted by path.
	Files []parser.File
	// Data are the data files that layers read. The version has only their hashes. A version without data files has the
	// digest that earlier releases gave it.
	Data []model.DataFile
	// Policy is the normalised policy; nil if the repository has none for the environment.
	Policy []byte
	// Restrictions are those of the model, for the state machine, which parses no files.
	Restrictions []string
}

// EncodeVersion makes the canonical bytes of a version and the digest that names it,
// SHA-256 in lower-case hexadecimal.
func EncodeVersion(c StoredVersion) (encoded []byte, digest string, err error) {
	files := make([]versioncodec.File, 0, len(c.Files)+len(c.Data)+2)
	for _, f := range c.Files {
		files = append(files, versioncodec.File{Path: f.Path, Content: f.Content})
	}
	for _, d := range c.Data {
		files = append(files, versioncodec.Reference(d).File())
	}
	if len(c.Restrictions) > 0 {
		files = append(files, versioncodec.RestrictionsFile(c.Restrictions))
	}
	if c.Policy != nil {
		files = append(files, versioncodec.File{Path: policyPath, Content: c.Policy})
	}
	if c.Dialect > dialects.Initial {
		files = append(files, versioncodec.File{Path: dialectPath, Content: strconv.AppendInt(nil, int64(c.Dialect), 10)})
	}
	encoded, err = versioncodec.Encode(files)
	if err != nil {
		return nil, "", err
	}
	return encoded, versioncodec.Digest(encoded), nil
}

// DecodeVersion opens canonical bytes.
func DecodeVersion(encoded []byte) (StoredVersion, error) {
	files, err := versioncodec.Decode(encoded)
	if err != nil {
		return StoredVersion{}, err
	}
	references, files, err := versioncodec.References(files)
	if err != nil {
		return StoredVersion{}, err
	}
	c := StoredVersion{Dialect: dialects.Initial}
	c.Restrictions, files = versioncodec.Restrictions(files)
	for _, r := range references {
		c.Data = append(c.Data, model.DataFile(r))
	}
	for _, f := range files {
		switch f.Path {
		case policyPath:
			c.Policy = f.Content
		case dialectPath:
			dialect, err := strconv.Atoi(string(f.Content))
			if err != nil || dialect > int(model.NewestDialect) {
				return StoredVersion{}, fmt.Errorf("%w (dialect %.20q)", ErrDialect, f.Content)
			}
			c.Dialect = model.Dialect(dialect)
		default:
			c.Files = append(c.Files, parser.File{Path: f.Path, Content: f.Content})
		}
	}
	return c, nil
}

// Parse parses the files for an environment.
func (c StoredVersion) Parse(environment string) parser.Parsed {
	return c.ParseIn(max(c.Dialect, dialects.Initial), environment)
}

// ParseIn is Parse in another dialect.
func (c StoredVersion) ParseIn(dialect model.Dialect, environment string) parser.Parsed {
	return parser.ParseWith(dialect, environment, c.Files, c.Data)
}

// UnpackVersion opens a compressed version of a known size.
func UnpackVersion(compressed []byte, rawSize int64) (StoredVersion, error) {
	encoded, err := versioncodec.Decompress(compressed, rawSize, rawSize)
	if err != nil {
		return StoredVersion{}, err
	}
	return DecodeVersion(encoded)
}
