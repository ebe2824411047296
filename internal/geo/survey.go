package geo

// ColumnSurvey says whether a column of a database table could have the feature ids.
type ColumnSurvey struct {
	// Unique means that every row has a value, and that no two rows have the same. Otherwise the other fields are zero.
	Unique bool
	// CountsUp means that the values are consecutive integers.
	CountsUp bool
	// Sample has some of the values, as text.
	Sample []string
}
