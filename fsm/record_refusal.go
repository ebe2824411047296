package fsm

// RefusedVersion records that a version was refused (I39). A rollback has one for each version that it passes over.
type RefusedVersion struct {
	Environment string
	// ID identifies the refusal. The records of one rollback share it.
	ID string
	// Digest is the refused version, and Against the one that was served afterwards. Both are retained until Complete.
	Digest, Against string
	visibleDigest   string
	// Reason is "rejected", "cancelled", "rolled_back", or one that the leader has chosen.
	Reason       string
	DeploymentID string
	// Actor refused it, and Message says why. Actor is empty if no person decided.
	Actor   string
	Message string
	Since   int64
	// Layers narrow the refusal. If there are none, it covers all layers that differ.
	Layers []string
	// PassedOver means that the version was not the active one when it was rolled back.
	PassedOver bool
	// Items list what was refused. Only the leader can compare versions, so they arrive later, in parts. An item that has
	// ended is zero, and keeps its position.
	Items    []RefusedItem
	Complete bool
	// contributors may not end its holds under the four-eyes rule.
	contributors        []Contributor
	contributorsUnknown bool
	// Votes are the requests to end a hold, while more are needed.
	Votes []HoldVote
}

var refusedVersionCodec = codec[RefusedVersion]{
	textField(1, func(r *RefusedVersion) *string { return &r.Environment }),
	textField(2, func(r *RefusedVersion) *string { return &r.ID }),
	textField(3, func(r *RefusedVersion) *string { return &r.Digest }),
	textField(4, func(r *RefusedVersion) *string { return &r.visibleDigest }),
	textField(5, func(r *RefusedVersion) *string { return &r.Against }),
	textField(6, func(r *RefusedVersion) *string { return &r.Reason }),
	textField(7, func(r *RefusedVersion) *string { return &r.DeploymentID }),
	textField(8, func(r *RefusedVersion) *string { return &r.Actor }),
	textField(9, func(r *RefusedVersion) *string { return &r.Message }),
	numberField(10, func(r *RefusedVersion) *int64 { return &r.Since }),
	textsField(11, func(r *RefusedVersion) *[]string { return &r.Layers }),
	flagField(12, func(r *RefusedVersion) *bool { return &r.PassedOver }),
	listField(13, refusedItemCodec, func(r *RefusedVersion) *[]RefusedItem { return &r.Items }),
	flagField(14, func(r *RefusedVersion) *bool { return &r.Complete }),
	listField(15, contributorCodec, func(r *RefusedVersion) *[]Contributor { return &r.contributors }),
	flagField(16, func(r *RefusedVersion) *bool { return &r.contributorsUnknown }),
	listField(17, holdVoteCodec, func(r *RefusedVersion) *[]HoldVote { return &r.Votes }),
}

func (r *RefusedVersion) key() string { return join(r.Environment, r.ID, r.Digest) }

// RefusedItem is one fact about a layer of a refused version.
type RefusedItem struct {
	Kind   ItemKind
	Layer  string
	Digest string
}

// ItemKind says what a RefusedItem stands for. Clusters store its spelling.
type ItemKind string

// The kinds of items. All but ItemContent belong to the hold of their layer, and end with it.
const (
	// ItemHold puts the layer on hold. If the layer is AllLayers, a version was unreadable.
	ItemHold ItemKind = "hold"
	// ItemSource is a file or table that the layer reads, by which its hold follows a rename.
	ItemSource ItemKind = "source"
	// ItemReplaceable means that a rollback undid only data files of the layer. Its digest is the path of a file that had
	// changed, or is empty.
	ItemReplaceable ItemKind = "replaceable"
	// ItemContent is refused content: a definition, a data file or a removal.
	ItemContent ItemKind = "content"
)

var refusedItemCodec = codec[RefusedItem]{
	textField(1, func(i *RefusedItem) *ItemKind { return &i.Kind }),
	textField(2, func(i *RefusedItem) *string { return &i.Layer }),
	textField(3, func(i *RefusedItem) *string { return &i.Digest }),
}

// HoldVote is one person's request to end the hold of a layer.
type HoldVote struct{ Layer, Approver string }

var holdVoteCodec = codec[HoldVote]{
	textField(1, func(v *HoldVote) *string { return &v.Layer }),
	textField(2, func(v *HoldVote) *string { return &v.Approver }),
}

// RefusalEnd selects items of a RefusedVersion. Bit i%8 of byte i/8 stands for item i.
type RefusalEnd struct {
	ID, Digest string
	Items      []byte
}

var refusalEndCodec = codec[RefusalEnd]{
	textField(1, func(e *RefusalEnd) *string { return &e.ID }),
	textField(2, func(e *RefusalEnd) *string { return &e.Digest }),
	blobField(3, func(e *RefusalEnd) *[]byte { return &e.Items }),
}
