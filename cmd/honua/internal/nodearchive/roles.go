package nodearchive

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// roleSections are the sections of a settings file that give roles, which a reload applies. They are spelled as by pathOf.
var roleSections = []string{"auth:identities:", "auth:oidc:groups:", "auth:workloads:"}

func pathOf(parent, key string) string { return parent + strings.ToLower(key) + ":" }

func inRoleSection(path string) bool {
	return slices.ContainsFunc(roleSections, func(section string) bool { return strings.HasPrefix(path, section) })
}

// GivesRoles reports whether a key belongs to the roles of identities, groups or workloads.
func GivesRoles(key config.Key) bool {
	return inRoleSection(pathOf("", strings.ReplaceAll(key.Name, ".", ":")))
}

// UpdateRoles returns an installed node after it has received the archive's roles, and nothing else. So a lockout need not
// wait for a restart that other changes need.
func (a *Archive) UpdateRoles(layout Layout, installed Installed) (Installed, error) {
	next, _, err := a.UpdateSettings(layout, installed)
	if err != nil {
		return Installed{}, err
	}
	var settingsErr, sharedErr error
	installed.Settings, settingsErr = replaceRoles(installed.Settings, next)
	installed.Shared, sharedErr = replaceRoles(installed.Shared, a.Files[SharedSettings])
	return installed, errors.Join(settingsErr, sharedErr)
}

// Revision is the Revision of an archive with what the node has received.
func (i Installed) Revision() string {
	return settingsRevision(i.Node, i.Shared) + filesRevision(pinned.Current, i.Digests)
}

// replaceRoles returns a settings file with the roles of another one.
func replaceRoles(file, source []byte) ([]byte, error) {
	settings, settingsErr := parseSettings(file)
	offered, offeredErr := parseSettings(source)
	if err := errors.Join(settingsErr, offeredErr); err != nil {
		return nil, err
	}
	_, others := splitRoles(settings, "")
	roles, _ := splitRoles(offered, "")
	merge(others, roles)
	content, err := json.MarshalIndent(others, "", "  ")
	return append(content, '\n'), err
}

func splitRoles(settings Section, parent string) (roles, others Section) {
	roles = Section{}
	others = Section{}
	for key, value := range settings {
		path := pathOf(parent, key)
		section, _ := value.(Section)
		innerRoles, innerOthers := splitRoles(section, path)
		switch {
		case inRoleSection(path):
			roles[key] = value
		case len(innerRoles) == 0:
			others[key] = value
		default:
			roles[key] = innerRoles
			others[key] = innerOthers
		}
	}
	return roles, others
}
