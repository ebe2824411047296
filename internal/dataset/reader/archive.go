package reader

import (
	"archive/zip"
	"fmt"
	"path"
	"strings"
)

// IsContent reports whether a member of an archive is a file, and not the metadata that macOS adds for another.
func IsContent(member *zip.File) bool {
	name := strings.ReplaceAll(member.Name, `\`, "/")
	isResourceFork := strings.HasPrefix(name, "__MACOSX/") || strings.HasPrefix(path.Base(name), "._")
	return !isResourceFork && !member.FileInfo().IsDir()
}

// UnreadableMember describes a file in an archive that is not read, for some reason.
func UnreadableMember(archive File, member *zip.File, reason string) Table {
	return Table{
		Name:       member.Name,
		Unreadable: reason + "; unpack it with `unzip " + ShellPath(archive.Path) + "`",
		Checksum:   fmt.Sprint(member.CRC32, member.UncompressedSize64),
	}
}
