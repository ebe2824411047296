package fsm

// Manifest lists what a version of an environment consists of. Only environments on either side of a gate have manifests.
type Manifest struct {
	Environment string
	Digest      string
	// Components are complete when there are Total of them.
	Components []Component
	Total      uint32
	// Refused is the time of the newest refusal of this version that the trials include, or 0.
	Refused int64
}

var manifestCodec = codec[Manifest]{
	textField(1, func(m *Manifest) *string { return &m.Environment }),
	textField(2, func(m *Manifest) *string { return &m.Digest }),
	listField(3, componentCodec, func(m *Manifest) *[]Component { return &m.Components }),
	numberField(4, func(m *Manifest) *uint32 { return &m.Total }),
	numberField(5, func(m *Manifest) *int64 { return &m.Refused }),
}

// Component is a layer, or another part of a configuration. Equal content has equal digests in all environments.
type Component struct {
	// Name is the id of a layer in lower case. Names of other parts have a space, such as "the settings".
	Name string
	// Definition is a digest, or "" if the component is removed.
	Definition string
	// Data is the digest of its files in the repository, or "".
	Data string
}

var componentCodec = codec[Component]{
	textField(1, func(c *Component) *string { return &c.Name }),
	textField(2, func(c *Component) *string { return &c.Definition }),
	textField(3, func(c *Component) *string { return &c.Data }),
}

// Trial is what an environment at a gate has served of one component.
type Trial struct {
	Environment string
	Name        string
	// Periods are the newest ones and those on which a waiting deployment relies, the oldest first.
	Periods []period
	// Rejected are the digests that were rolled back or refused, and not served healthily since.
	Rejected []string
}

var trialCodec = codec[Trial]{
	textField(1, func(t *Trial) *string { return &t.Environment }),
	textField(2, func(t *Trial) *string { return &t.Name }),
	listField(3, periodCodec, func(t *Trial) *[]period { return &t.Periods }),
	textsField(4, func(t *Trial) *[]string { return &t.Rejected }),
}

// period is a time in which a component did not change.
type period struct {
	Definition string
	Data       string
	Since      int64
	// Until is 0 as long as it lasts.
	Until int64
	// Healthy is for how long it had been served healthily at its end, in milliseconds.
	Healthy int64
	// ReplacedBy is the deployment that ended it.
	ReplacedBy string
	// From and To are the activations that began and ended it, from format 14 on. To is 0 as long as it lasts.
	From, To uint64
}

var periodCodec = codec[period]{
	textField(1, func(p *period) *string { return &p.Definition }),
	textField(2, func(p *period) *string { return &p.Data }),
	numberField(3, func(p *period) *int64 { return &p.Since }),
	numberField(4, func(p *period) *int64 { return &p.Until }),
	numberField(5, func(p *period) *int64 { return &p.Healthy }),
	textField(6, func(p *period) *string { return &p.ReplacedBy }),
	numberField(7, func(p *period) *uint64 { return &p.From }),
	numberField(8, func(p *period) *uint64 { return &p.To }),
}

// Evidence is the status, in the environment at a gate, of the components that a deployment changes. The lists have at
// most maxListedNames entries.
type Evidence struct {
	// Since is the time from which the wait counts, or 0 if it has not begun.
	Since int64
	// Tried were served there with the same change.
	Tried []string
	// Untried have a change that was never served there.
	Untried []string
	// Rejected have a change that was rolled back or refused there.
	Rejected []string
	// Replaced were changed again there before the time was over.
	Replaced []Replacement
	// FaultSince and FaultEnded merge the LayerOutages there that hold these changes.
	FaultSince, FaultEnded int64
}

var evidenceCodec = codec[Evidence]{
	numberField(1, func(e *Evidence) *int64 { return &e.Since }),
	textsField(2, func(e *Evidence) *[]string { return &e.Tried }),
	textsField(3, func(e *Evidence) *[]string { return &e.Untried }),
	textsField(4, func(e *Evidence) *[]string { return &e.Rejected }),
	listField(5, replacementCodec, func(e *Evidence) *[]Replacement { return &e.Replaced }),
	numberField(6, func(e *Evidence) *int64 { return &e.FaultSince }),
	numberField(7, func(e *Evidence) *int64 { return &e.FaultEnded }),
}

// Replacement names a component, and the deployment at the gate that replaced it.
type Replacement struct {
	Name string
	By   string
}

var replacementCodec = codec[Replacement]{
	textField(1, func(r *Replacement) *string { return &r.Name }),
	textField(2, func(r *Replacement) *string { return &r.By }),
}
