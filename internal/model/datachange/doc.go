// Package datachange describes how the data of a layer differ between two versions. A Summary counts the features that
// change, and ColumnChanges names the columns that change. A Sign is a pattern that suggests a broken export, such as
// features that suddenly lie at 0,0. None of these types contains a feature's values, because plans store them as JSON
// and show them to reviewers.
//
// Package internal/dataset/pairing compares the features and fills in these types, and internal/parser rates the
// risk. The codes of the signs, such as "count-dropped", are in internal/model, because a layer's configuration can list
// them under expectedChanges to declare them harmless.
package datachange
