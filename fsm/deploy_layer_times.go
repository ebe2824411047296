package fsm

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// LayerTime says when a layer of the active version last changed.
type LayerTime struct {
	// Fingerprint identifies the layer with its definition and its data. Package planning computes it.
	Fingerprint uint64
	// Updated is the time of the activation that brought the change, in Unix milliseconds.
	Updated int64
}

var layerTimeCodec = codec[LayerTime]{
	numberField(1, func(t *LayerTime) *uint64 { return &t.Fingerprint }),
	numberField(2, func(t *LayerTime) *int64 { return &t.Updated }),
}

// layerTimes has the times of one environment. They cannot be derived from its history, which retention shortens.
type layerTimes struct {
	Environment string
	Layers      []LayerTime
}

var layerTimesCodec = codec[layerTimes]{
	textField(1, func(t *layerTimes) *string { return &t.Environment }),
	listField(2, layerTimeCodec, func(t *layerTimes) *[]LayerTime { return &t.Layers }),
}

// LayerTimes returns when the layers of an environment's active version last changed. It is empty before the first
// activation in format 5 or later. The caller must not change it.
func (s *State) LayerTimes(environment string) []LayerTime {
	if t := tablesOf(s).layerTimes.get(environment); t != nil {
		return t.Layers
	}
	return nil
}

// byFingerprint returns the times as a map. t may be nil.
func (t *layerTimes) byFingerprint() map[uint64]int64 {
	if t == nil {
		return nil
	}
	updated := make(map[uint64]int64, len(t.Layers))
	for _, layer := range t.Layers {
		updated[layer.Fingerprint] = layer.Updated
	}
	return updated
}

// stampLayers records the layers of an activation. Those that were active already keep their times.
func (c *change) stampLayers(environment string, layers []*pb.LayerValue) {
	if c.meta.Format < format.LayerTimes {
		return
	}
	if len(layers) == 0 {
		c.layerTimes.drop(environment)
		return
	}
	updated := c.layerTimes.get(environment).byFingerprint()
	next := &layerTimes{Environment: environment, Layers: make([]LayerTime, len(layers))}
	for i, layer := range layers {
		previous := cmp.Or(layer.GetEquivalent(), layer.GetFingerprint())
		next.Layers[i] = LayerTime{Fingerprint: layer.GetFingerprint(), Updated: cmp.Or(updated[previous], c.now())}
	}
	c.layerTimes.put(next)
}

// stampRestoredLayers treats a restore like a rollback: the layers that it changes are updated now. An environment that served
// nothing keeps the times of the backup.
func (c *change) stampRestoredLayers(before *State) {
	for saved := range tablesOf(c.base).layerTimes.all("") {
		if env := tablesOf(before).environments.get(saved.Environment); env == nil || env.Active == nil {
			continue
		}
		updated := tablesOf(before).layerTimes.get(saved.Environment).byFingerprint()
		next := &layerTimes{Environment: saved.Environment, Layers: slices.Clone(saved.Layers)}
		for i, layer := range next.Layers {
			next.Layers[i].Updated = cmp.Or(updated[layer.Fingerprint], c.now())
		}
		c.layerTimes.put(next)
	}
}
