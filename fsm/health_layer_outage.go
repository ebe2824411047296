package fsm

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// LayerOutage follows the faults of one layer across nodes and leaders, for notifications and gates (I25).
type LayerOutage struct {
	Layer, Source string
	// Since is when the present fault began, or 0 if the layer works.
	Since int64
	// Ended is the end of the latest fault that lasted a minute or was announced, or 0.
	Ended int64
	// Partial means that the layer responds, but with some damaged features.
	Partial bool
	// Announced means that an event has named the layer.
	Announced bool
}

var layerOutageCodec = codec[LayerOutage]{
	textField(1, func(o *LayerOutage) *string { return &o.Layer }),
	textField(2, func(o *LayerOutage) *string { return &o.Source }),
	numberField(3, func(o *LayerOutage) *int64 { return &o.Since }),
	numberField(4, func(o *LayerOutage) *int64 { return &o.Ended }),
	flagField(5, func(o *LayerOutage) *bool { return &o.Partial }),
	flagField(6, func(o *LayerOutage) *bool { return &o.Announced }),
}

func (e *Environment) hasFailingLayers() bool {
	return slices.ContainsFunc(e.LayerOutages, func(o LayerOutage) bool { return o.Since != 0 })
}

// ended returns the outage after its present fault is over.
func (o LayerOutage) ended(now int64) LayerOutage {
	if o.Since != 0 && (o.Announced || now-o.Since >= healthDebounce) {
		o.Ended = now
	}
	o.Since = 0
	return o
}

// continued returns the outage while a fault is reported. A layer that fails again within a minute is not announced again,
// but one that had damaged features and now fails altogether is.
func (o LayerOutage) continued(fault LayerOutage, now int64) LayerOutage {
	if o.Partial && !fault.Partial {
		o = o.ended(now)
		o.Announced = false
	}
	if o.Since == 0 {
		o.Since = now
		o.Announced = o.Announced && now-o.Ended < healthDebounce
	}
	o.Source = fault.Source
	o.Partial = fault.Partial
	return o
}

// noteLayerOutages brings the outages of an environment up to date with the reports of the voters.
func (c *change) noteLayerOutages(env *Environment) {
	reported := c.reportedOutages(env.Name)
	// A fault that was announced before format 6 was enabled is not announced again.
	inherited := env.AlertFiring && env.DegradedSince != 0 && !env.DegradationAnnounced && len(env.LayerOutages) == 0
	var outages []LayerOutage
	for _, o := range env.LayerOutages {
		if fault, failing := reported[o.Layer]; failing {
			o = o.continued(fault, c.now())
			delete(reported, o.Layer)
		} else {
			o = o.ended(c.now())
		}
		if o.Since != 0 || (o.Ended != 0 && c.now()-o.Ended < removedRetention) {
			outages = append(outages, o)
		}
	}
	for _, layer := range slices.Sorted(maps.Keys(reported)) {
		o := reported[layer]
		o.Since = c.now()
		o.Announced = inherited
		outages = append(outages, o)
	}
	env.LayerOutages = outages
}

// reportedOutages returns the worst fault that any available voter reports of each layer.
func (c *change) reportedOutages(environment string) map[string]LayerOutage {
	reported := map[string]LayerOutage{}
	for n := range c.availableVoters() {
		for _, f := range n.FaultsIn(environment) {
			for _, layer := range f.Layers {
				if known, found := reported[layer]; !found || known.Partial {
					reported[layer] = LayerOutage{Layer: layer, Source: f.Source, Partial: f.Partial}
				}
			}
		}
	}
	return reported
}

// outagesDue returns when the oldest fault that was not announced will have lasted a minute, or 0.
func (e *Environment) outagesDue() int64 {
	var oldest int64
	if !e.DegradationAnnounced {
		oldest = e.DegradedSince
	}
	for _, o := range e.LayerOutages {
		if !o.Announced {
			oldest = earliest(oldest, o.Since)
		}
	}
	if oldest == 0 {
		return 0
	}
	return oldest + healthDebounce
}

// earliest returns the earlier of two times, of which 0 means never.
func earliest(a, b int64) int64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// announceOutages marks the faults that an EventDegraded is about, and adds their layers to it. Faults that began within
// half a minute of the oldest belong to the same outage. Younger ones may be a load that is still running.
func (c *change) announceOutages(env *Environment, e *Event) {
	belongs := func(since int64) bool { return since != 0 && c.now()-since >= healthDebounce/2 }
	env.LayerOutages = slices.Clone(env.LayerOutages)
	announced := map[string]bool{}
	for i, o := range env.LayerOutages {
		if !o.Announced && belongs(o.Since) {
			env.LayerOutages[i].Announced = true
			announced[o.Layer] = true
		}
	}
	e.Layers = eventLayers(slices.Sorted(maps.Keys(announced)))
	if len(announced) == 0 || (!env.DegradationAnnounced && belongs(env.DegradedSince)) {
		env.DegradationAnnounced = true
		return
	}
	e.Reason = c.describeFaults(env.Name, announced)
}

// eventLayers returns the value of Event.Layers.
func eventLayers(layers []string) string {
	return strings.Join(layers[:min(len(layers), maxListedNames)], " ")
}

// describeFaults returns the part of the health message that is about some layers.
func (c *change) describeFaults(environment string, layers map[string]bool) string {
	const listed = 8
	var nodes []string
	for n := range c.availableVoters() {
		var faults []string
		for _, f := range n.FaultsIn(environment) {
			for _, layer := range f.Layers {
				if layers[layer] {
					faults = append(faults, "layer "+layer+": "+f.Message)
				}
			}
		}
		if more := len(faults) - listed; more > 0 {
			faults = append(faults[:listed], "and "+strconv.Itoa(more)+" more")
		}
		if len(faults) > 0 {
			nodes = append(nodes, "node "+n.ID+": "+strings.Join(faults, "; "))
		}
	}
	return strings.Join(nodes, "; ")
}

// keepOutages carries the outages over a restore, because they describe the databases of today.
func (e *Environment) keepOutages(before *Environment) {
	if before.hasFailingLayers() {
		e.AlertFiring = before.AlertFiring
		e.TurnedAt = before.TurnedAt
	}
	e.LayerOutages = before.LayerOutages
}

// outagesByComponent returns for each component the outages that hold a change of it at a gate, merged into one: those of
// a layer hold the layer, its access, its data source and the settings.
func (e *Environment) outagesByComponent() map[string]LayerOutage {
	merged := map[string]LayerOutage{}
	for _, o := range e.LayerOutages {
		layer := pinnedLower(o.Layer)
		for _, name := range []string{layer, AccessPrefix + layer, SourcePrefix + pinnedLower(o.Source), SettingsComponent} {
			merged[name] = merged[name].merge(o)
		}
	}
	return merged
}

// merge returns an outage that covers the times of both.
func (o LayerOutage) merge(other LayerOutage) LayerOutage {
	return LayerOutage{Since: earliest(o.Since, other.Since), Ended: max(o.Ended, other.Ended)}
}

// healthyDespite is healthySince for something that an outage of layers also affects.
func (e *Environment) healthyDespite(o LayerOutage, now int64) int64 {
	since := e.healthySince(now)
	if since == 0 || (o.Since != 0 && now-o.Since >= healthDebounce) {
		return 0
	}
	return max(since, o.Ended)
}
