package behttp

// HeaderNames are those of all headers that a Stream Load reads.
func HeaderNames() []string {
	names := make([]string, len(headerRules))
	for i, r := range headerRules {
		names[i] = r.name
	}
	return names
}
