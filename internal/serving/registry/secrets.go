package registry

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/placeholder"
)

// Whoever writes a connection string chooses where its password is sent. So a new or changed one may read only the files that
// an operator has put aside for data sources (I40). One that the cluster has activated before keeps working.

// trustSources notes that the cluster has activated a model. m may be nil.
func (r *Registry) trustSources(m *model.Model) {
	for _, source := range model.OrEmpty(m).DataSources {
		if strings.Contains(source.ConnectionString, "${") {
			r.activated.Store(source.ConnectionString, true)
		}
	}
}

// checkSecretFiles refuses a connection string that references a file outside Config.MayRead. Every source is opened through it.
func (r *Registry) checkSecretFiles(template string) error {
	if _, isActivated := r.activated.Load(template); isActivated || r.config.MayRead == nil {
		return nil
	}
	for _, name := range placeholder.Names(template) {
		if path, isFile := strings.CutPrefix(name, "file:"); isFile && !r.config.MayRead(path) {
			return fmt.Errorf("%w: ${%s} is outside Registry.SecretDirectories: move the file there, or add its folder to that setting", ErrConnectionString, name)
		}
	}
	return nil
}
