// Package captures tests captured tables on real clusters with a real PostGIS.
package captures
