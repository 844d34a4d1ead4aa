package cold

import (
	"context"
	"path"
	"slices"

	"dorisgo/internal/filestore"
)

// PlaceToken makes sure that the folder has a cluster's token, unless that is empty, and then removes the tokens that it replaces.
// It returns all other tokens. A token is the name of an empty object, so no cluster overwrites another's, and S3 needs no conditional write.
func (b *Bucket) PlaceToken(ctx context.Context, token string, replaced []string) (others []string, err error) {
	folder := path.Join(b.Folder, "owners")
	found, err := filestore.List(ctx, b.Store, folder)
	if err == nil && token != "" && !slices.Contains(found, token) {
		if err := b.putEmpty(ctx, path.Join(folder, token)); err != nil {
			return nil, err
		}
		// Of two clusters that write at the same time, at least one must see the other.
		found, err = filestore.List(ctx, b.Store, folder)
	}
	if err != nil {
		return nil, err
	}
	var old []string
	for _, name := range found {
		if slices.Contains(replaced, name) {
			old = append(old, path.Join(folder, name))
		} else if name != token {
			others = append(others, name)
		}
	}
	return others, b.Store.Remove(ctx, old...)
}
