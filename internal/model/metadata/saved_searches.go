package metadata

// SearchResource is the config resource type that holds the console's saved searches, under the empty name. It is specific to
// brolga, and no config API accepts it.
const SearchResource int8 = 101

// SearchKeyPrefix begins the config key of every saved search.
const SearchKeyPrefix = "console.saved.search."

// SavedSearches returns the configs that contain the saved searches. Without HasOwnFormats these are the cluster-wide
// broker configs, so the caller must skip keys without SearchKeyPrefix. It must not modify the result.
func (i *Image) SavedSearches() map[string]string {
	if !i.HasOwnFormats() {
		return i.Config(BrokerResource, "")
	}
	return i.Config(SearchResource, "")
}
