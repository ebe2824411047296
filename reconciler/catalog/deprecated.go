package catalog

import (
	"github.com/honua-io/honua-gitops/internal/change/datachange"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/syntax/levenshtein"
)

// The declarations in this file are aliases and wrappers for names in internal packages. Other modules cannot import
// internal packages, so programs that were written against earlier releases need this file to compile.

// Check is model.Check.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Check = model.Check

// CountRange is model.CountRange.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type CountRange = model.CountRange

// Freshness is model.Freshness.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Freshness = model.Freshness

// Origin is model.Origin.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Origin = model.Origin

// Composition is model.Composition.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Composition = model.Composition

// ComposedSetting is model.ComposedSetting.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type ComposedSetting = model.ComposedSetting

// ComposedDataSource is model.ComposedDataSource.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type ComposedDataSource = model.ComposedDataSource

// DataSource is model.DataSource.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type DataSource = model.DataSource

// Capture is model.Capture.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Capture = model.Capture

// DataFile is model.DataFile.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type DataFile = model.DataFile

// FileOptions is model.FileOptions.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type FileOptions = model.FileOptions

// Dialect is model.Dialect.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Dialect = model.Dialect

// TableName is model.TableName.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type TableName = model.TableName

// Layer is model.Layer.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Layer = model.Layer

// Property is model.Property.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Property = model.Property

// Model is model.Model.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Model = model.Model

// Service is model.Service.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Service = model.Service

// FileDigest is model.FileDigest.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type FileDigest = model.FileDigest

// Position is model.Position.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Position = model.Position

// Severity is model.Severity.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Severity = model.Severity

// Problem is model.Problem.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Problem = model.Problem

// Risk is model.Risk.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Risk = model.Risk

// Settings is model.Settings.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Settings = model.Settings

// OgcSettings is model.OgcSettings.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type OgcSettings = model.OgcSettings

// CorsSettings is model.CorsSettings.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type CorsSettings = model.CorsSettings

// CacheSettings is model.CacheSettings.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type CacheSettings = model.CacheSettings

// Terms is model.Terms.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Terms = model.Terms

// License is model.License.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type License = model.License

// About is model.About.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type About = model.About

// ColumnChanges is datachange.ColumnChanges.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type ColumnChanges = datachange.ColumnChanges

// RenamedColumn is datachange.RenamedColumn.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type RenamedColumn = datachange.RenamedColumn

// RetypedColumn is datachange.RetypedColumn.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type RetypedColumn = datachange.RetypedColumn

// Sign is datachange.Sign.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Sign = datachange.Sign

// DataChange is datachange.Summary.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type DataChange = datachange.Summary

// These constants are aliases of the constants in package model.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
const (
	FromEnvironment       = model.FromEnvironment
	FromShared            = model.FromShared
	FromDefault           = model.FromDefault
	TypePostgreSQL        = model.TypePostgreSQL
	TypeGeoPackage        = model.TypeGeoPackage
	TypeGeoJSON           = model.TypeGeoJSON
	TypeSQLite            = model.TypeSQLite
	TypeCSV               = model.TypeCSV
	TypeShapefile         = model.TypeShapefile
	DialectV1             = model.DialectV1
	DialectV2             = model.DialectV2
	DialectV3             = model.DialectV3
	DialectV4             = model.DialectV4
	DialectV5             = model.DialectV5
	DialectV6             = model.DialectV6
	NewestDialect         = model.NewestDialect
	SignOutliers          = model.SignOutliers
	SignCountDropped      = model.SignCountDropped
	SignDuplicates        = model.SignDuplicates
	SignMostMoved         = model.SignMostMoved
	SignGarbledText       = model.SignGarbledText
	SignColumnUniform     = model.SignColumnUniform
	SignColumnEmptied     = model.SignColumnEmptied
	SignMostReplaced      = model.SignMostReplaced
	SignIncomplete        = model.SignIncomplete
	SignHiddenRowsAppear  = model.SignHiddenRowsAppear
	SignNotCompared       = model.SignNotCompared
	SignNewDefects        = model.SignNewDefects
	SignColumnsShifted    = model.SignColumnsShifted
	SignFormChanged       = model.SignFormChanged
	SignCellsEmptied      = model.SignCellsEmptied
	SignDefinitionChanged = model.SignDefinitionChanged
	MaxSRID               = model.MaxSRID
	Error                 = model.Error
	Warning               = model.Warning
	CodeSyntax            = model.CodeSyntax
	CodeEncoding          = model.CodeEncoding
	CodeTooLarge          = model.CodeTooLarge
	CodeDuplicateKey      = model.CodeDuplicateKey
	CodeWrongType         = model.CodeWrongType
	CodeMissing           = model.CodeMissing
	CodeOutOfRange        = model.CodeOutOfRange
	CodeInvalid           = model.CodeInvalid
	CodeUnknownValue      = model.CodeUnknownValue
	CodeDuplicateID       = model.CodeDuplicateID
	CodeDangling          = model.CodeDangling
	CodeForbidden         = model.CodeForbidden
	CodeUnknownProperty   = model.CodeUnknownProperty
	CodeUnsupported       = model.CodeUnsupported
	CodeHidden            = model.CodeHidden
	CodeNoEffect          = model.CodeNoEffect
	CodeMoved             = model.CodeMoved
	CodeDialect           = model.CodeDialect
	CodeMore              = model.CodeMore
	CodeCheckFailed       = model.CodeCheckFailed
	CodeExposed           = model.CodeExposed
	CodePublicID          = model.CodePublicID
	CodeIneffective       = model.CodeIneffective
	PrivateEnvironment    = model.PrivateEnvironment
	RiskLow               = model.RiskLow
	RiskMedium            = model.RiskMedium
	RiskHigh              = model.RiskHigh
	RiskCritical          = model.RiskCritical
)

// These constants are aliases of the constants in package datachange.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
const (
	SignRaised       = datachange.SignRaised
	SignExpected     = datachange.SignExpected
	SignWarning      = datachange.SignWarning
	MatchedByID      = datachange.MatchedByID
	MatchedByContent = datachange.MatchedByContent
)

// Link is datasetinfo.Link.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Link = datasetinfo.Link

// FilePath calls model.FilePath.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func FilePath(connection string) string { return model.FilePath(connection) }

// SignCodes calls model.SignCodes.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func SignCodes() []string { return model.SignCodes() }

// ValidID calls model.ValidID.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func ValidID(id string) bool { return model.ValidID(id) }

// ValidColumn calls model.ValidColumn.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func ValidColumn(name string) bool { return model.ValidColumn(name) }

// ValidTable calls model.ValidTable.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func ValidTable(name string) bool { return model.ValidTable(name) }

// TableNames calls model.TableNames.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func TableNames(name string) []model.TableName { return model.TableNames(name) }

// GeometryTypes calls model.GeometryTypes.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func GeometryTypes() []string { return model.GeometryTypes() }

// PropertyTypes calls model.PropertyTypes.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func PropertyTypes() []string { return model.PropertyTypes() }

// HasErrors calls model.HasErrors.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func HasErrors(problems []model.Problem) bool { return model.HasErrors(problems) }

// NewProblems calls model.NewProblems.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func NewProblems(problems, earlier []model.Problem) []model.Problem {
	return model.NewProblems(problems, earlier)
}

// ErrUnknownRisk is model.ErrUnknownRisk.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
var ErrUnknownRisk = model.ErrUnknownRisk

// RiskLevels calls model.RiskLevels.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func RiskLevels() []string { return model.RiskLevels() }

// ParseRisk calls model.ParseRisk.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func ParseRisk(text string) (model.Risk, error) { return model.ParseRisk(text) }

// DefaultSettings calls model.DefaultSettings.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func DefaultSettings() model.Settings { return model.DefaultSettings() }

// DiffColumns calls datachange.DiffColumns.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func DiffColumns(before, after []model.Property) datachange.ColumnChanges {
	return datachange.DiffColumns(before, after)
}

// Rewritten calls datachange.Rewritten.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func Rewritten(changed, features int) bool { return datachange.Rewritten(changed, features) }

// ColumnsEmptied calls datachange.ColumnsEmptied.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func ColumnsEmptied(names []string) datachange.Sign { return datachange.ColumnsEmptied(names) }

// CountDropped calls datachange.CountDropped.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func CountDropped(before, after int) []datachange.Sign { return datachange.CountDropped(before, after) }

// CountDroppedBy calls datachange.CountDroppedBy.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func CountDroppedBy(percent, before, after int) []datachange.Sign {
	return datachange.CountDroppedBy(percent, before, after)
}

// Suggest calls levenshtein.Suggest.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func Suggest(name string, known []string) string { return levenshtein.Suggest(name, known) }

// These are the earlier names of DialectV1 to DialectV5.
//
// Deprecated: kept for programs written against earlier releases.
const (
	Strict     = DialectV1
	Lenient    = DialectV2
	WithData   = DialectV3
	WithAccess = DialectV4
	WithChecks = DialectV5
)
