// Package compare compares two versions of a layer, to find the features and columns that its readers gain and lose.
//
// A Comparer checks and compares the files of the repository for the plan of a deployment. Find returns the features that
// differ, for the console's map. Both read the indexes from which the layers are served, and pair features in the same way.
//
// Rows and columns that a layer hides never count. A value is compared only if the layer shows its column both before and
// after.
package compare
