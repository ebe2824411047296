package layeredit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// verifyUpdates refuses the updates of one layer if they do not take effect, or if any environment gains a layer, loses
// one, or makes one public unasked.
func (e *Editor) verifyUpdates(after configuration, updates []*update) error {
	from := updates[0].layer.ID
	to := updates[0].result.ID
	for _, c := range e.layerChanges(after) {
		if !strings.EqualFold(from, to) && isRenamed(e.models[c.environment], after.models[c.environment], from, to) {
			if strings.EqualFold(c.id, from) {
				continue
			}
			if strings.EqualFold(c.id, to) {
				c.before = servedLayers(e.models[c.environment])[strings.ToLower(from)]
			}
		}
		asked := strings.EqualFold(c.id, to) && updates[0].given["access"] == Access(false)
		if err := e.verifyChange(c, asked); err != nil {
			return err
		}
	}
	for _, u := range updates {
		if _, taken := e.definition(u.environment, to); taken && !strings.EqualFold(from, to) {
			return fmt.Errorf("%s has a layer %s already", u.environment, to)
		}
		if err := u.verify(after.models[u.environment]); err != nil {
			return err
		}
	}
	return nil
}

// isRenamed reports whether one id takes the place of another.
func isRenamed(before, after *model.Model, from, to string) bool {
	return serves(before, from) && !serves(before, to) && serves(after, to) && !serves(after, from)
}

func serves(model *model.Model, id string) bool {
	_, found := model.Layer(id)
	return found
}

func (e *Editor) verifyChange(c layerChange, publishes bool) error {
	switch {
	case c.before == nil:
		return fmt.Errorf("%s would gain the layer %s: an override applies only under the same id, so edit both definitions by hand",
			c.environment, c.id)
	case c.after == nil:
		return fmt.Errorf("%s would lose the layer %s; choose another --id or --service", c.environment, c.id)
	case !c.before.layer.Private || c.after.layer.Private:
		return nil
	case !publishes:
		return fmt.Errorf("%s would become public in %s; add --private, or --private=false", c.id, c.environment)
	case !slices.Contains(e.environments, c.environment):
		return fmt.Errorf("%s would become public in %s too; leave out -e, or override the layer in %s", c.id, c.environment, e.only)
	}
	return nil
}

// verify checks that nothing overrules the written keys, such as a private service or a synonym.
func (u *update) verify(after *model.Model) error {
	layer, _ := after.Layer(u.result.ID)
	if layer.Private && u.given["access"] == Access(false) {
		return fmt.Errorf("the service or the environment keeps %s private in %s", layer.ID, u.environment)
	}
	now := settingsOf(layer, u.source)
	for _, c := range u.changes {
		hasSynonym := slices.Contains([]string{"table", "geometryColumn", "srid", "idColumn"}, c.key)
		hasDefault := c.to == "" && c.key != "idColumn"
		if hasSynonym && !hasDefault && now[c.key] != c.to {
			return fmt.Errorf("%s sets %s under another name, such as in storage or idField; edit it by hand", layer.Pos, c.key)
		}
	}
	return nil
}
