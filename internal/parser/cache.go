package parser

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"log/slog"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

const (
	// maxCachedFiles and maxSyntaxBytes leave room for the 5,000 layers with two files each that an environment can have.
	maxCachedFiles = 1 << 15
	maxSyntaxBytes = 16 << 20
	// largeFileBytes is the size above which only one file is cached.
	largeFileBytes = 4 << 20
	// maxCachedNames and maxNameBytes limit the results of NamedFiles.
	maxCachedNames = 1 << 12
	maxNameBytes   = 4 << 20
)

// Cache parses the syntax of each file once, for all commits and environments. Its keys are hashes of the contents, so an
// entry is never stale. It is safe for concurrent use, and a nil Cache parses everything again.
type Cache struct {
	logger *slog.Logger
	syntax *lru.Cache[syntaxKey, *syntax]
	named  *lru.Cache[[sha256.Size]byte, namedFiles]
	models *lru.Cache[string, *sharedModel] // by environment
}

// syntaxKey is all that the lenient syntax of a file depends on.
type syntaxKey struct {
	content     [sha256.Size]byte
	yaml, large bool
}

// namedFiles is a result of NamedFiles.
type namedFiles struct{ configuration, data []string }

// NewCache returns an empty cache that logs its work at the level Debug. logger may be nil.
func NewCache(logger *slog.Logger) *Cache {
	return &Cache{
		logger: cmp.Or(logger, slog.New(slog.DiscardHandler)),
		syntax: lru.New[syntaxKey, *syntax](maxCachedFiles, maxSyntaxBytes),
		named:  lru.New[[sha256.Size]byte, namedFiles](maxCachedNames, maxNameBytes),
		models: lru.New[string, *sharedModel](maxSharedModels, maxSharedBytes),
	}
}

// Parse is like ParseWith, but reuses cached syntax trees. It always builds a new model.
func (c *Cache) Parse(dialect model.Dialect, environment string, files []File, data []model.DataFile) Parsed {
	if c != nil {
		c.logger.Debug("building a model", "environment", environment, "dialect", int(dialect))
	}
	return newParser(c, dialect, environment).parse(files, data)
}

// NamedFiles is a cached form of the package-level NamedFiles. The results are shared, and must not be changed.
func (c *Cache) NamedFiles(environment string, files []File) (configuration, data []string) {
	if c == nil {
		return NamedFiles(environment, files)
	}
	key := hashOfFiles(environment, files)
	if known, ok := c.named.Get(key); ok {
		return known.configuration, known.data
	}
	configuration, data = newParser(c, model.NewestDialect, environment).namedFiles(files)
	c.named.Add(key, namedFiles{configuration, data}, sizeOfStrings(configuration)+sizeOfStrings(data))
	return configuration, data
}

// syntaxOf returns the syntax tree of a file, and parses it on a cache miss.
func (c *Cache) syntaxOf(name string, content []byte, lenient bool) *syntax {
	if c == nil {
		return parseSyntax(content, isYAML(name), lenient)
	}
	key := syntaxKey{content: sha256.Sum256(content), yaml: isYAML(name), large: len(content) > largeFileBytes}
	parsed, ok := c.syntax.Get(key)
	if !ok {
		c.logger.Debug("parsing a file", "file", name)
		if key.large { // it is usually the next version of the last one, and both would take megabytes
			c.syntax.RemoveFunc(func(other syntaxKey) bool { return other.large })
		}
		parsed = parseSyntax(content, key.yaml, true)
		c.syntax.Add(key, parsed, parsed.size())
	}
	if isStrict := parsed.relaxedAt < 0 && parsed.jsonErr == nil; !lenient && !isStrict {
		return parseSyntax(content, key.yaml, false) // for the error
	}
	return parsed
}

func hashOfFiles(environment string, files []File) [sha256.Size]byte {
	hash := sha256.New()
	var length []byte
	add := func(part []byte) {
		length = binary.AppendUvarint(length[:0], uint64(len(part)))
		hash.Write(length)
		hash.Write(part)
	}
	add([]byte(environment))
	for _, file := range files {
		add([]byte(file.Path))
		add(file.Content)
	}
	return [sha256.Size]byte(hash.Sum(nil))
}

func sizeOfStrings(list []string) (size int) {
	const headerBytes = 16
	for _, text := range list {
		size += headerBytes + len(text)
	}
	return size
}
