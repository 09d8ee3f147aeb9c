package program

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// licenceFile includes APLv2, the Apache licence file of a dual-licensed module.
var licenceFile = regexp.MustCompile(`(?i)^(licen[sc]e|copying|aplv2$)`)

// Licence returns the SPDX identifier of the licence in dir.
func Licence(dir string) (string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}

	for _, entry := range entries {
		if !licenceFile.MatchString(entry.Name()) || !entry.Type().IsRegular() {
			continue
		}

		text, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return "", err
		}
		if name := identifyLicence(string(text)); name != "" {
			return name, nil
		}
	}
	return "", fmt.Errorf("%s contains no licence that this project accepts: check whether the module may be used", dir)
}

// identifyLicence returns the SPDX identifier for a licence text, or "" if this project does not accept the licence.
func identifyLicence(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	has := func(part string) bool { return strings.Contains(text, part) }

	switch {
	case has("GNU GENERAL PUBLIC LICENSE Version"), has("GNU LESSER GENERAL PUBLIC LICENSE Version"), has("Business Source License"):
		return ""
	case has("Mozilla Public License") && (has("Version 2.0") || has("version 2.0")):
		return "MPL-2.0"
	case has("Apache License") && has("Version 2.0"):
		return "Apache-2.0"
	case has("Permission is hereby granted, free of charge, to any person obtaining a copy"):
		return "MIT"
	case has("Redistribution and use in source and binary forms"):
		if has("endorse or promote") {
			return "BSD-3-Clause"
		}
		return "BSD-2-Clause"
	case has("Permission to use, copy, modify, and/or distribute this software") ||
		has("Permission to use, copy, modify, and distribute this software"):
		return "ISC"
	}
	return ""
}
