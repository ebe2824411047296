package fsm

var sessionCodec = codec[sessionRecord]{
	textField(1, func(s *sessionRecord) *string { return &s.ID }),
	blobField(2, func(s *sessionRecord) *[]byte { return &s.Key }),
	numberField(3, func(s *sessionRecord) *int64 { return &s.At }),
}
