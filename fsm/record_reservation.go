package fsm

import "github.com/honua-io/honua-gitops/fsm/versioncodec"

// Reservation retains the data files of a commit or of a backup while nodes fetch them. Each environment has one at
// most. It is released at the environment's next deployment, or when the leader's term ends.
type Reservation struct {
	// Environment is empty for a backup.
	Environment string
	// Digest is that of the version or snapshot that will refer to the files.
	Digest string
	Commit string
	// Total is the number of files, and Files are those that were named so far.
	Total    uint32
	Files    []versioncodec.Reference
	At       int64
	Progress []Progress
}

// Granted reports whether all files were named, and have room.
func (r *Reservation) Granted() bool { return r != nil && len(r.Files) == int(r.Total) }

var reservationCodec = codec[Reservation]{
	textField(1, func(r *Reservation) *string { return &r.Environment }),
	textField(2, func(r *Reservation) *string { return &r.Digest }),
	textField(3, func(r *Reservation) *string { return &r.Commit }),
	numberField(4, func(r *Reservation) *uint32 { return &r.Total }),
	listField(5, referenceCodec, func(r *Reservation) *[]versioncodec.Reference { return &r.Files }),
	numberField(6, func(r *Reservation) *int64 { return &r.At }),
	listField(7, progressCodec, func(r *Reservation) *[]Progress { return &r.Progress }),
}

var referenceCodec = codec[versioncodec.Reference]{
	textField(1, func(r *versioncodec.Reference) *string { return &r.SHA256 }),
	numberField(2, func(r *versioncodec.Reference) *int64 { return &r.Size }),
	textField(3, func(r *versioncodec.Reference) *string { return &r.Path }),
}

// Progress is a node's progress with data files.
type Progress struct {
	NodeID string
	// Step is StepTransfer or StepImport.
	Step string
	// Done and Total are bytes.
	Done, Total int64
	// Since is the time of the node's first report.
	Since int64
	// Updated is the time of its last report. Formats before 5 have none.
	Updated int64
}

var progressCodec = codec[Progress]{
	textField(1, func(p *Progress) *string { return &p.NodeID }),
	textField(2, func(p *Progress) *string { return &p.Step }),
	numberField(3, func(p *Progress) *int64 { return &p.Done }),
	numberField(4, func(p *Progress) *int64 { return &p.Total }),
	numberField(5, func(p *Progress) *int64 { return &p.Since }),
	numberField(6, func(p *Progress) *int64 { return &p.Updated }),
}
