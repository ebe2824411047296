package model

// The codes of problems, for tools and tests.
const (
	CodeSyntax          = "syntax"           // not strict JSON
	CodeEncoding        = "encoding"         // not text in Unicode
	CodeTooLarge        = "too_large"        // a file beyond what is read
	CodeDuplicateKey    = "duplicate_key"    // a property given twice
	CodeWrongType       = "wrong_type"       // a value of another JSON type
	CodeMissing         = "missing"          // a required file or property
	CodeOutOfRange      = "out_of_range"     // a number outside its range
	CodeInvalid         = "invalid"          // a text that is not what its field asks for
	CodeUnknownValue    = "unknown_value"    // none of the values that a field knows
	CodeDuplicateID     = "duplicate_id"     // an id or name given twice
	CodeDangling        = "dangling"         // a reference to nothing
	CodeForbidden       = "forbidden"        // settings that Git may not hold
	CodeUnknownProperty = "unknown_property" // a warning
	CodeUnsupported     = "unsupported"      // a property that this server cannot follow, although it hides data
	CodeHidden          = "hidden"           // a warning: a service or layer that the files hide
	CodeNoEffect        = "no_effect"        // a warning: a property without effect on this server
	CodeMoved           = "moved"            // a warning: a file that nodes look for in another folder
	CodeDialect         = "dialect"          // a form of input that an earlier release does not read
	CodeMore            = "more"             // problems that are not shown
)

// CodeCheckFailed is the code of a problem about a check that fails, or that cannot be evaluated.
const CodeCheckFailed = "check_failed"

const (
	// CodeExposed marks a warning that the data of a private layer are public in another one.
	CodeExposed = "exposed"
	// CodePublicID means that a column which a layer does not list is published as the id of its features. It is an error
	// for a deployment, and a warning for a version that is served or returns; see RefusePublicIDs.
	CodePublicID = "public_id"
)

// CodeIneffective marks a configuration key that is meant to hide data, but has no effect. It is an error in the commit that
// introduces the key, and a warning afterwards; see parser.IntroducedErrors.
const CodeIneffective = "ineffective"
