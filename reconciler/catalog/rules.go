package catalog

import (
	"strings"
	"unicode"
)

// Kind is the kind of object that changes.
type Kind string

// The kinds, in the order in which a Plan lists them.
const (
	KindService    Kind = "Service"
	KindLayer      Kind = "Layer"
	KindDataSource Kind = "DataSource"
	KindSetting    Kind = "Setting"
	KindFile       Kind = "File"
	KindPolicy     Kind = "Policy" // a file under .gitops/
)

// Qualify returns a name that is unique among the objects of all kinds, such as "Layer wells".
func (k Kind) Qualify(id string) string { return string(k) + " " + id }

// Changes that are no field's name.
const (
	changeAdded           = "added"
	changeRemoved         = "removed"
	changeUnknown         = "unknown property" // a property that this version does not know
	changePropertyRemoved = "property removed"
	changePropertyType    = "property type"
	changePropertyOrder   = "property order"
	changeUnlistedColumn  = "unlisted column" // it is published although nobody added it to a list
	changeBrokenExport    = "broken export"
	changeContent         = "content"
	changeFileOption      = "option" // one of the FileOptions
	changeValue           = "value"
	changeFeatures        = "features"
)

// Rule has the risk of one kind of change.
type Rule struct {
	Kind     Kind
	Change   string // "added", "removed", or the name of a field
	Risk     Risk
	Breaking bool   // clients that worked before can fail after
	Reason   string // why it is breaking
}

// code returns the code of the rule's reasons: its kind and change in kebab case, such as "layer-id-column".
func (r Rule) code() string {
	var code strings.Builder
	for i, c := range string(r.Kind) + " " + r.Change {
		switch {
		case c == ' ':
			c = '-'
		case unicode.IsUpper(c) && i > 0:
			code.WriteByte('-')
		}
		code.WriteRune(unicode.ToLower(c))
	}
	return code.String()
}

// Rules returns the whole table of risks. A plan's risk is the highest of its changes', and Critical as soon as more
// than half of the layers before are removed. A breaking change is High at least. A layer that reads from another data
// source breaks clients, because its ids and features may be others.
func Rules() []Rule {
	return []Rule{
		{KindService, changeAdded, RiskLow, false, ""},
		{KindService, changeRemoved, RiskCritical, true, "the service is removed"},
		{KindService, "id", RiskHigh, true, "the id is spelled differently"},
		{KindService, "title", RiskLow, false, ""},
		{KindService, "description", RiskLow, false, ""},
		{KindService, "license", RiskMedium, false, ""},
		{KindService, "attribution", RiskLow, false, ""},
		{KindService, "contact", RiskLow, false, ""},
		{KindService, "translations", RiskLow, false, ""},
		{KindService, "links", RiskMedium, false, ""},
		{KindService, "access", RiskMedium, false, ""},
		{KindService, changeLabel, RiskLow, false, ""},
		{KindService, changeStated, RiskLow, false, ""},
		{KindService, changeUnknown, RiskMedium, false, ""},

		{KindLayer, changeAdded, RiskLow, false, ""},
		{KindLayer, changeRemoved, RiskHigh, true, "the layer is removed"},
		{KindLayer, "id", RiskHigh, true, "the id is spelled differently"},
		{KindLayer, "service", RiskHigh, true, "the layer moves to another service"},
		{KindLayer, "title", RiskLow, false, ""},
		{KindLayer, "description", RiskLow, false, ""},
		{KindLayer, "license", RiskMedium, false, ""},
		{KindLayer, "attribution", RiskLow, false, ""},
		{KindLayer, "contact", RiskLow, false, ""},
		{KindLayer, "translations", RiskLow, false, ""},
		{KindLayer, "links", RiskMedium, false, ""},
		{KindLayer, "datasource", RiskHigh, true, "the data source changes"},
		{KindLayer, changeSourceRenamed, RiskLow, false, ""},
		{KindLayer, "table", RiskHigh, true, "the table changes"},
		{KindLayer, "geometryColumn", RiskHigh, true, "the geometry column changes"},
		{KindLayer, "geometryType", RiskHigh, true, "the geometry type changes"},
		{KindLayer, "srid", RiskHigh, true, "the SRID changes"},
		{KindLayer, "idColumn", RiskHigh, true, "the id column changes, and features' ids with it"},
		{KindLayer, changePublic, RiskCritical, false, ""},
		{KindLayer, changePrivateData, RiskCritical, false, ""},
		{KindLayer, changeOtherService, RiskHigh, false, ""},
		{KindLayer, changeWithheldData, RiskHigh, false, ""},
		{KindLayer, changePrivate, RiskHigh, true, "the layer becomes private, so clients need credentials"},
		{KindLayer, "filter", RiskHigh, false, ""}, // it decides which features are public
		{KindLayer, changeFilterWider, RiskHigh, false, ""},
		{KindLayer, changeFilterHidden, RiskHigh, false, ""},
		{KindLayer, changeFilterSpacing, RiskLow, false, ""},
		{KindLayer, "properties", RiskMedium, false, ""},
		{KindLayer, changePropertyRemoved, RiskHigh, true, "a property is removed"},
		{KindLayer, changePropertyType, RiskHigh, true, "a property's type changes"},
		{KindLayer, changePropertyOrder, RiskLow, false, ""},
		{KindLayer, changeUnlistedColumn, RiskHigh, false, ""},
		{KindLayer, changeBrokenExport, RiskHigh, false, ""},
		{KindLayer, changeCheckAdded, RiskLow, false, ""},
		{KindLayer, changeCheckReworded, RiskLow, false, ""},
		{KindLayer, changeCheckHidden, RiskHigh, false, ""},
		{KindLayer, changeCheckRemoved, RiskHigh, false, ""},
		{KindLayer, changeExpectedAdded, RiskHigh, false, ""},
		{KindLayer, changeExpectedRemoved, RiskLow, false, ""},
		{KindLayer, changeLimitRaised, RiskHigh, false, ""},
		{KindLayer, changeCaptureOff, RiskHigh, false, ""},
		{KindLayer, changeCaptureApproval, RiskHigh, false, ""},
		{KindLayer, changeLimitLowered, RiskLow, false, ""},
		{KindLayer, "bbox", RiskLow, false, ""},
		{KindLayer, "time", RiskMedium, false, ""},
		{KindLayer, changeCRSAdded, RiskLow, false, ""},
		{KindLayer, changeCRSRemoved, RiskHigh, true, "a CRS is no longer offered"},
		{KindLayer, changeZoomNarrowed, RiskMedium, false, ""},
		{KindLayer, changeZoomWidened, RiskLow, false, ""},
		{KindLayer, changeFeatures, RiskLow, false, ""}, // the policy says from which loss on the risk is higher
		{KindLayer, changeLabel, RiskLow, false, ""},
		{KindLayer, changeStated, RiskLow, false, ""},
		{KindLayer, changeUnknown, RiskMedium, false, ""},

		{KindDataSource, changeAdded, RiskLow, false, ""},
		{KindDataSource, changeRemoved, RiskLow, false, ""}, // no layer names it any more, or the parse had failed
		{KindDataSource, "id", RiskLow, false, ""},
		{KindDataSource, "type", RiskHigh, false, ""},
		{KindDataSource, "connectionString", RiskMedium, false, ""},
		{KindDataSource, "path", RiskLow, false, ""}, // what changes in the data has a risk of its own
		{KindDataSource, changeFileOption, RiskMedium, false, ""},
		{KindDataSource, changeCaptureOn, RiskMedium, false, ""},
		{KindDataSource, changeCaptureOff, RiskHigh, false, ""},
		{KindDataSource, changeCaptureApproval, RiskHigh, false, ""},
		{KindDataSource, changeCaptureSettings, RiskLow, false, ""},
		{KindDataSource, "description", RiskLow, false, ""},
		{KindDataSource, changeLabel, RiskLow, false, ""},
		{KindDataSource, changeStated, RiskLow, false, ""},
		{KindDataSource, changeUnknown, RiskMedium, false, ""},

		{KindSetting, changeAdded, RiskMedium, false, ""},
		{KindSetting, changeRemoved, RiskMedium, false, ""},
		{KindSetting, changeValue, RiskMedium, false, ""},
		{KindSetting, changeStated, RiskLow, false, ""},

		{KindFile, changeAdded, RiskLow, false, ""}, // nothing that is served comes from such a file
		{KindFile, changeRemoved, RiskLow, false, ""},
		{KindFile, changeContent, RiskLow, false, ""},
		{KindFile, changeLabel, RiskLow, false, ""},
		{KindFile, changeUnknown, RiskMedium, false, ""},

		{KindPolicy, changeAdded, RiskHigh, false, ""}, // the policy decides who may approve changes
		{KindPolicy, changeRemoved, RiskHigh, false, ""},
		{KindPolicy, changeContent, RiskHigh, false, ""},
		{KindPolicy, changeValue, RiskCritical, false, ""}, // so that every policy with a threshold asks before it is weakened
	}
}

type ruleKey struct {
	kind   Kind
	change string
}

// ruleIndex returns the table by kind and change.
func ruleIndex() map[ruleKey]Rule {
	rules := Rules()
	index := make(map[ruleKey]Rule, len(rules))
	for _, rule := range rules {
		index[ruleKey{rule.Kind, rule.Change}] = rule
	}
	return index
}
