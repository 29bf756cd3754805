package view

// SavedSearch is a search that all users of the console can see.
type SavedSearch struct {
	Name  string `json:"name"`
	Query string `json:"query" doc:"The search parameters, as a URL query string."`
}

// SavedSearches contains the saved searches of a topic, sorted by name.
type SavedSearches struct {
	Searches []SavedSearch `json:"searches"`
}
