package config

import "strings"

// Serilog has the part of .NET's logging section that this program uses.
type Serilog struct {
	MinimumLevel MinimumLevel
}

// MinimumLevel says what is logged. Levels are "Verbose", "Debug", "Information", "Warning", "Error" and "Fatal".
type MinimumLevel struct {
	Default string
	// Override maps a prefix of a component's name, such as "gitsync", to its level.
	Override map[string]string
}

// Logging has the format of the log.
type Logging struct {
	// Format is "text" or "json".
	Format string
}

func level() kind[string] {
	return oneOf("Information", "Verbose", "Debug", "Warning", "Error", "Fatal")
}

func (s *Serilog) describe(t *table) {
	// .NET accepts "MinimumLevel": "Debug" as a short form of "MinimumLevel": { "Default": "Debug" }.
	if short := t.node.child("MinimumLevel"); short != nil && short.value.kind == text {
		short.value = &node{kind: object, source: short.value.source, fields: []*field{{"Default", short.value}}}
	}
	s.resolveSwitches(t.node)
	t.section("MinimumLevel", func(t *table) {
		one(t, "Default", level(), &s.MinimumLevel.Default, defaultsTo("Information"), "The least severe level that is logged.")
		eachOne(t, "Override", "<component>", level(), &s.MinimumLevel.Override, "The level of one component and those below it.")
	})
}

// resolveSwitches replaces switches by their levels. .NET's section can declare "LevelSwitches": { "$ms": "Warning" }
// and then use "Override": { "Microsoft": "$ms" }, or "MinimumLevel": { "ControlledBy": "$ms" }. A switch that is not
// declared remains as it is, and is then refused as a level.
func (s *Serilog) resolveSwitches(section *node) {
	minimum := section.child("MinimumLevel")
	if minimum == nil {
		return
	}
	resolve := func(f *field) {
		if f == nil || f.value.kind != text || !strings.HasPrefix(f.value.value, "$") {
			return
		}
		for _, declared := range section.child("LevelSwitches").fields() {
			if strings.EqualFold(strings.TrimPrefix(declared.name, "$"), f.value.value[1:]) {
				f.value = declared.value
			}
		}
	}
	resolve(minimum)
	if controlled := minimum.value.child("ControlledBy"); controlled != nil && minimum.value.child("Default") == nil {
		resolve(controlled)
		controlled.name = "Default"
	}
	resolve(minimum.value.child("Default"))
	for _, override := range minimum.value.child("Override").fields() {
		resolve(override)
	}
}

func (l *Logging) describe(t *table) {
	one(t, "Format", oneOf("text", "json"), &l.Format, defaultsTo("text"), "The form of log messages.")
}
