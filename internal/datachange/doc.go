// Package datachange describes how the data of a layer differ between two versions: a Summary counts the features that change,
// ColumnChanges names the columns, and each Sign is evidence of a broken export. None of these types contains a feature's
// values, because plans store them as JSON and show them to reviewers.
//
// Package internal/dataset/pairing computes these values, and reconciler/catalog judges their risk. The codes of the signs
// are in internal/model, because layers list them in expectedChanges.
package datachange
