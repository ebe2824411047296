package fsm

// Review is the leader's conclusion about a waiting deployment. The state machine does not interpret it.
type Review struct {
	Reasons []Reason
	// Context are keys that an approval must have too, to count for any reason. They stand for the policy, the risky changes
	// of the plan, and the details of the reasons. So an approval still counts if one of those goes away.
	Context []string
}

var reviewCodec = codec[Review]{
	listField(1, reasonCodec, func(r *Review) *[]Reason { return &r.Reasons }),
	textsField(2, func(r *Review) *[]string { return &r.Context }),
}

// Reason is one reason why a deployment needs approval.
type Reason struct {
	Code string
	// Key names the cause. Approvals store it, so a release never changes one.
	Key string
	// Message is one sentence for people.
	Message   string
	Approvers uint32
	// Explicit means that an approval or override has to accept the reason by its key.
	Explicit bool
}

var reasonCodec = codec[Reason]{
	textField(1, func(r *Reason) *string { return &r.Code }),
	textField(2, func(r *Reason) *string { return &r.Key }),
	textField(3, func(r *Reason) *string { return &r.Message }),
	numberField(4, func(r *Reason) *uint32 { return &r.Approvers }),
	flagField(5, func(r *Reason) *bool { return &r.Explicit }),
}
