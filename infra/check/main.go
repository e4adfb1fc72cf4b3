// Reads compose files as `docker compose config` does, by the same library, without docker. An unknown key, a wrong type, a
// variable that is not set and a reference to something undefined are errors. Arguments: the files; later ones extend the first.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"
)

// warnings counts what the library only warns of, such as variables that are not set.
type warnings int

func (w *warnings) Levels() []logrus.Level { return []logrus.Level{logrus.WarnLevel} }

func (w *warnings) Fire(*logrus.Entry) error {
	*w++
	return nil
}

func read(files []string) (*types.Project, error) {
	options, err := cli.NewProjectOptions(files,
		cli.WithWorkingDirectory(filepath.Dir(files[0])),
		cli.WithOsEnv,
		cli.WithEnvFiles(),
		cli.WithDotEnv,
		cli.WithProfiles([]string{"*"}),
	)
	if err != nil {
		return nil, err
	}
	return options.LoadProject(context.Background())
}

func main() {
	var warned warnings
	logrus.AddHook(&warned)
	files := os.Args[1:]
	project, err := read(files)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Printf("%s: %d services, %d warnings\n", filepath.Base(files[len(files)-1]), len(project.Services), warned)
	problems := imageProblems(project)
	if filepath.Base(files[len(files)-1]) == "compose.fleet.yaml" {
		problems = append(problems, fleetProblems(project)...)
	}
	for _, problem := range problems {
		fmt.Fprintln(os.Stderr, problem)
	}
	if warned > 0 || len(problems) > 0 {
		os.Exit(1)
	}
}
