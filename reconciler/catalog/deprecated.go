package catalog

const (
	// Strict is the earlier name of DialectV1.
	//
	// Deprecated: use [DialectV1].
	Strict = DialectV1
	// Lenient is the earlier name of DialectV2.
	//
	// Deprecated: use [DialectV2].
	Lenient = DialectV2
	// WithData is the earlier name of DialectV3.
	//
	// Deprecated: use [DialectV3].
	WithData = DialectV3
	// WithAccess is the earlier name of DialectV4.
	//
	// Deprecated: use [DialectV4].
	WithAccess = DialectV4
	// WithChecks is the earlier name of DialectV5.
	//
	// Deprecated: use [DialectV5].
	WithChecks = DialectV5
)
