package fsm

// LayerChange says how a layer differs between two versions. A service, the settings and the policy each count as a layer too.
// Only the leader can compare versions, so commands carry these.
type LayerChange struct {
	// Name is the id of a layer in lower case, the name of another Component, or AllLayers if there are too many for a command.
	Name string
	// Sources are digests of the names of the files or the table that the layer reads. NewSources means that it read others
	// before, or did not exist.
	Sources    []string
	NewSources bool
	// Files has a digest for each data file that differs, up to MaxLayerFiles. FilesOnly means that nothing else differs.
	Files     []string
	FilesOnly bool
}

// MaxLayerFiles limits the lists of a LayerChange. A list of this length may be incomplete.
const MaxLayerFiles = 64

var layerChangeCodec = codec[LayerChange]{
	textField(1, func(l *LayerChange) *string { return &l.Name }),
	textsField(2, func(l *LayerChange) *[]string { return &l.Sources }),
	flagField(3, func(l *LayerChange) *bool { return &l.NewSources }),
	textsField(4, func(l *LayerChange) *[]string { return &l.Files }),
	flagField(5, func(l *LayerChange) *bool { return &l.FilesOnly }),
}

// LayerHold means that a change of a layer was refused (I39).
type LayerHold struct {
	// Change is what was refused, by all refusals since the layer was last deployed.
	Change LayerChange
	// Reason is "rejected", "cancelled" or "rolled_back".
	Reason       string
	DeploymentID string
	// Actor refused it, and Message says why. An automatic rollback has no Actor.
	Actor   string
	Message string
	Since   int64
	// Ordinal is that of the newest deployment that was rolled back, or noReturn. A return to that deployment ends the hold.
	Ordinal uint64
	// Revision is the environment's HoldsRevision with which the hold was placed.
	Revision uint64
	// Dormant means that the head has the layer as it is served.
	Dormant bool
}

var layerHoldCodec = codec[LayerHold]{
	inlineField(1, layerChangeCodec, func(h *LayerHold) *LayerChange { return &h.Change }),
	textField(2, func(h *LayerHold) *string { return &h.Reason }),
	textField(3, func(h *LayerHold) *string { return &h.DeploymentID }),
	textField(4, func(h *LayerHold) *string { return &h.Actor }),
	textField(5, func(h *LayerHold) *string { return &h.Message }),
	numberField(6, func(h *LayerHold) *int64 { return &h.Since }),
	numberField(7, func(h *LayerHold) *uint64 { return &h.Ordinal }),
	numberField(8, func(h *LayerHold) *uint64 { return &h.Revision }),
	flagField(9, func(h *LayerHold) *bool { return &h.Dormant }),
}
