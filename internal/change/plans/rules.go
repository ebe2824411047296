package plans

import (
	"strings"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/model"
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
	changeAddedPublic     = "added as public"
	changeAddedLive       = "added live on captured table"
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
	Risk     model.Risk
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
		{KindService, changeAdded, model.RiskLow, false, ""},
		{KindService, changeRemoved, model.RiskCritical, true, "the service is removed"},
		{KindService, "id", model.RiskHigh, true, "the id is spelled differently"},
		{KindService, "title", model.RiskLow, false, ""},
		{KindService, "description", model.RiskLow, false, ""},
		{KindService, "license", model.RiskMedium, false, ""},
		{KindService, "attribution", model.RiskLow, false, ""},
		{KindService, "contact", model.RiskLow, false, ""},
		{KindService, "translations", model.RiskLow, false, ""},
		{KindService, "links", model.RiskMedium, false, ""},
		{KindService, "access", model.RiskMedium, false, ""},
		{KindService, changeLabel, model.RiskLow, false, ""},
		{KindService, changeStated, model.RiskLow, false, ""},
		{KindService, changeUnknown, model.RiskMedium, false, ""},

		{KindLayer, changeAdded, model.RiskLow, false, ""},
		{KindLayer, changeAddedPublic, model.RiskMedium, false, ""},
		{KindLayer, changeAddedLive, model.RiskHigh, false, ""},
		{KindLayer, changeRemoved, model.RiskHigh, true, "the layer is removed"},
		{KindLayer, "id", model.RiskHigh, true, "the id is spelled differently"},
		{KindLayer, "service", model.RiskHigh, true, "the layer moves to another service"},
		{KindLayer, "title", model.RiskLow, false, ""},
		{KindLayer, "description", model.RiskLow, false, ""},
		{KindLayer, "license", model.RiskMedium, false, ""},
		{KindLayer, "attribution", model.RiskLow, false, ""},
		{KindLayer, "contact", model.RiskLow, false, ""},
		{KindLayer, "translations", model.RiskLow, false, ""},
		{KindLayer, "links", model.RiskMedium, false, ""},
		{KindLayer, "datasource", model.RiskHigh, true, "the data source changes"},
		{KindLayer, changeSourceRenamed, model.RiskLow, false, ""},
		{KindLayer, "table", model.RiskHigh, true, "the table changes"},
		{KindLayer, "geometryColumn", model.RiskHigh, true, "the geometry column changes"},
		{KindLayer, "geometryType", model.RiskHigh, true, "the geometry type changes"},
		{KindLayer, "srid", model.RiskHigh, true, "the SRID changes"},
		{KindLayer, "idColumn", model.RiskHigh, true, "the id column changes, and features' ids with it"},
		{KindLayer, changePublic, model.RiskCritical, false, ""},
		{KindLayer, changePrivateData, model.RiskCritical, false, ""},
		{KindLayer, changeOtherService, model.RiskHigh, false, ""},
		{KindLayer, changeWithheldData, model.RiskHigh, false, ""},
		{KindLayer, changePrivate, model.RiskHigh, true, "the layer becomes private, so clients need credentials"},
		{KindLayer, "filter", model.RiskHigh, false, ""}, // it decides which features are public
		{KindLayer, changeFilterWider, model.RiskHigh, false, ""},
		{KindLayer, changeFilterHidden, model.RiskHigh, false, ""},
		{KindLayer, changeFilterSpacing, model.RiskLow, false, ""},
		{KindLayer, changeRowSecurityWaived, model.RiskHigh, false, ""},
		{KindLayer, changeRowSecurityRequired, model.RiskLow, false, ""},
		{KindLayer, "properties", model.RiskMedium, false, ""},
		{KindLayer, changePropertyRemoved, model.RiskHigh, true, "a property is removed"},
		{KindLayer, changePropertyType, model.RiskHigh, true, "a property's type changes"},
		{KindLayer, changePropertyOrder, model.RiskLow, false, ""},
		{KindLayer, changeUnlistedColumn, model.RiskHigh, false, ""},
		{KindLayer, changeBrokenExport, model.RiskHigh, false, ""},
		{KindLayer, changeCheckAdded, model.RiskLow, false, ""},
		{KindLayer, changeCheckReworded, model.RiskLow, false, ""},
		{KindLayer, changeCheckHidden, model.RiskHigh, false, ""},
		{KindLayer, changeCheckRemoved, model.RiskHigh, false, ""},
		{KindLayer, changeExpectedAdded, model.RiskHigh, false, ""},
		{KindLayer, changeExpectedRemoved, model.RiskLow, false, ""},
		{KindLayer, changeLimitRaised, model.RiskHigh, false, ""},
		{KindLayer, changeCaptureOff, model.RiskHigh, false, ""},
		{KindLayer, changeCaptureApproval, model.RiskHigh, false, ""},
		{KindLayer, changeLimitLowered, model.RiskLow, false, ""},
		{KindLayer, "bbox", model.RiskLow, false, ""},
		{KindLayer, "time", model.RiskMedium, false, ""},
		{KindLayer, changeCRSAdded, model.RiskLow, false, ""},
		{KindLayer, changeCRSRemoved, model.RiskHigh, true, "a CRS is no longer offered"},
		{KindLayer, changeZoomNarrowed, model.RiskMedium, false, ""},
		{KindLayer, changeZoomWidened, model.RiskLow, false, ""},
		{KindLayer, changeFeatures, model.RiskLow, false, ""}, // the policy says from which loss on the risk is higher
		{KindLayer, changeLabel, model.RiskLow, false, ""},
		{KindLayer, changeStated, model.RiskLow, false, ""},
		{KindLayer, changeUnknown, model.RiskMedium, false, ""},

		{KindDataSource, changeAdded, model.RiskLow, false, ""},
		{KindDataSource, changeRemoved, model.RiskLow, false, ""}, // no layer names it any more, or the parse had failed
		{KindDataSource, "id", model.RiskLow, false, ""},
		{KindDataSource, "type", model.RiskHigh, false, ""},
		{KindDataSource, "connectionString", model.RiskMedium, false, ""},
		{KindDataSource, "path", model.RiskLow, false, ""}, // what changes in the data has a risk of its own
		{KindDataSource, changeFileOption, model.RiskMedium, false, ""},
		{KindDataSource, changeCaptureOn, model.RiskMedium, false, ""},
		{KindDataSource, changeCaptureOff, model.RiskHigh, false, ""},
		{KindDataSource, changeCaptureApproval, model.RiskHigh, false, ""},
		{KindDataSource, changeCaptureSettings, model.RiskLow, false, ""},
		{KindDataSource, "description", model.RiskLow, false, ""},
		{KindDataSource, changeLabel, model.RiskLow, false, ""},
		{KindDataSource, changeStated, model.RiskLow, false, ""},
		{KindDataSource, changeUnknown, model.RiskMedium, false, ""},

		{KindSetting, changeAdded, model.RiskMedium, false, ""},
		{KindSetting, changeRemoved, model.RiskMedium, false, ""},
		{KindSetting, changeValue, model.RiskMedium, false, ""},
		{KindSetting, changeStated, model.RiskLow, false, ""},

		{KindFile, changeAdded, model.RiskLow, false, ""}, // nothing that is served comes from such a file
		{KindFile, changeRemoved, model.RiskLow, false, ""},
		{KindFile, changeContent, model.RiskLow, false, ""},
		{KindFile, changeLabel, model.RiskLow, false, ""},
		{KindFile, changeUnknown, model.RiskMedium, false, ""},

		{KindPolicy, changeAdded, model.RiskHigh, false, ""}, // the policy decides who may approve changes
		{KindPolicy, changeRemoved, model.RiskHigh, false, ""},
		{KindPolicy, changeContent, model.RiskHigh, false, ""},
		{KindPolicy, changeValue, model.RiskCritical, false, ""}, // so that every policy with a threshold asks before it is weakened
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
