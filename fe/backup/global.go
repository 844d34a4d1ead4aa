package backup

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"strings"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
)

// keyRounds slows down guesses at root's password. It is part of the format.
const keyRounds = 600_000

// sealer encrypts the secrets of a global snapshot, which more people can read than a frontend's disk. The key comes from
// root's password, because the cluster token may be lost with the machines, and the password is what an operator still knows.
func sealer(root *meta.User, m *bepb.Manifest) (cipher.AEAD, error) {
	key, err := pbkdf2.Key(sha256.New, string(root.NativeHash), []byte(m.Job), keyRounds, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// SaveGlobal writes a global snapshot, which root's account encrypts.
func (j *Jobs) SaveGlobal(ctx context.Context, repository, snapshot string, root *meta.User) error {
	repo, err := j.writable(repository)
	if err != nil {
		return err
	}
	m := &bepb.Manifest{Job: rand.Text(), MomentMs: time.Now().UnixMilli()}
	var plain []byte
	j.Node.View(func(st *meta.State) {
		m.FeatureLevel = st.FeatureLevel()
		for _, d := range st.Databases() {
			if len(st.Relations(d.ID)) > 0 && !strings.EqualFold(d.Name, priv.MySQLDatabase) { // that one is never restored
				m.Databases = append(m.Databases, d.Name)
			}
		}
		plain, err = st.EncodeGlobal()
		if st.Rebuilding() {
			err = refuse("the rebuild of this cluster has not ended: run `dorisgo backup rebuild` again")
		}
	})
	if err != nil {
		return err
	}
	aead, err := sealer(root, m)
	if err != nil {
		return err
	}
	m.Global = aead.Seal(nil, nil, plain, nil)
	_, err = j.use(ctx, repo, &bepb.RepositoryRequest{Action: bepb.RepositoryRequest_COMMIT, Snapshot: snapshot, Manifest: m})
	return err
}

// ReadGlobal returns what SaveGlobal has encrypted.
func (j *Jobs) ReadGlobal(ctx context.Context, repository, snapshot string, root *meta.User) ([]byte, error) {
	_, m, err := j.find(ctx, repository, snapshot)
	if err != nil {
		return nil, err
	}
	if m.Global == nil {
		return nil, refuse("snapshot %s is of database %s, and not global: see SHOW SNAPSHOT ON %s", snapshot, m.Database, repository)
	}
	aead, err := sealer(root, m)
	if err != nil {
		return nil, err
	}
	plain, err := aead.Open(nil, nil, m.Global, nil)
	if err != nil {
		return nil, refuse("snapshot %s opens only while %s has the password that it had on %s UTC, or none if it had none: "+
			"run SET PASSWORD FOR root = PASSWORD('…') first", snapshot, priv.Root, time.UnixMilli(m.MomentMs).UTC().Format(time.DateTime))
	}
	return plain, nil
}
