package model

// The codes of a plan's risk reasons that concern a layer's data. Each sign of a broken export is such a code too.
const (
	ReasonChangeLimit      = "change-limit"      // the new data exceed a change limit
	ReasonFeaturesRemoved  = "features-removed"  // the layer loses more features than the policy allows
	ReasonComparisonFailed = "comparison-failed" // the new data could not be compared with the old
	ReasonRefusedRows      = "refused-rows"      // the same rows were rejected or rolled back under another table name
	ReasonHeld             = "held"              // a change of the layer was rejected, cancelled or rolled back
	ReasonEarlierRisk      = "earlier-risk"      // an earlier plan of the same change had a higher risk
)
