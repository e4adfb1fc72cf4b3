// The rules for the images of hexcab, which are built or loaded and not published.
package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// imageProblems describes each broken rule.
func imageProblems(project *types.Project) []string {
	var problems []string
	builders := map[string]string{}
	for name, service := range project.Services {
		if strings.HasPrefix(service.Image, "hexcab/") && service.PullPolicy != types.PullPolicyNever {
			problems = append(problems, fmt.Sprintf("%s pulls %s from a public registry", name, service.Image))
		}
		// `docker compose run` builds the image of a tool alone.
		if service.Build == nil || slices.Contains(service.Profiles, "tools") {
			continue
		}
		if other, found := builders[service.Image]; found {
			problems = append(problems, fmt.Sprintf("%s and %s both build %s", name, other, service.Image))
		}
		builders[service.Image] = name
	}
	return problems
}
