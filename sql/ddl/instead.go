package ddl

import (
	"strings"

	"dorisgo/doriserr"
)

// substitutes say what to use in the place of features that connectors and Doris' guides ask for.
var substitutes = []struct {
	// objects are the words by which statements name the feature, after their verb.
	objects          []string
	feature, instead string
}{
	{[]string{"MATERIALIZED VIEW"}, "this statement about a materialized view",
		"SHOW ALTER TABLE MATERIALIZED VIEW lists the views, which have no jobs. For another query, create another view: dropping the old one erases its history"},
	{[]string{"JOB"}, "a job",
		"run the statement from cron with dorisgo sql -e, and follow another database with Flink CDC"},
}

// refuseFeature fails if the next words name one of the substitutes' features.
func (p *parser) refuseFeature() {
	for _, s := range substitutes {
		for _, object := range s.objects {
			if p.accept(strings.Fields(object)...) {
				p.fail(doriserr.New(doriserr.Unsupported, "%s is not supported: %s", s.feature, s.instead))
			}
		}
	}
}
