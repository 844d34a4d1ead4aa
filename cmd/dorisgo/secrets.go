package main

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"dorisgo/internal/kube"
)

// secretsCommand is for the chart, which cannot see the stored secrets under helm template.
func secretsCommand() *cobra.Command {
	return &cobra.Command{
		Use: "ensure-secrets FILE HOST...", Short: "Generate the Kubernetes secrets of a JSON file, unless they exist", Args: cobra.MinimumNArgs(2), Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			pod, err := kube.Here()
			if err != nil {
				return err
			}
			var secrets []kube.Secret
			text, err := os.ReadFile(args[0])
			if err == nil {
				err = json.Unmarshal(text, &secrets)
			}
			if err != nil {
				return fmt.Errorf("cannot read the list of secrets: %w", err)
			}
			for _, s := range secrets {
				generated := map[string][]byte{"cluster-token": []byte(rand.Text()), "root-password": []byte(rand.Text())}
				if s.Type == "kubernetes.io/tls" {
					generated, err = newTLSSecret(args[1:])
				}
				if err == nil {
					err = pod.EnsureSecret(cmd.Context(), s, generated)
				}
				if err != nil {
					return fmt.Errorf("cannot store the secret %s: %w", s.Metadata.Name, err)
				}
			}
			return nil
		},
	}
}

// newTLSSecret makes an authority, and a certificate for hosts that is valid for ten years.
func newTLSSecret(hosts []string) (map[string][]byte, error) {
	caKey, caErr := rsa.GenerateKey(rand.Reader, 2048)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if caErr != nil || err != nil {
		return nil, errors.Join(caErr, err)
	}
	from, until := time.Now().Add(-time.Hour), time.Now().AddDate(10, 0, 0)
	ca := &x509.Certificate{
		Subject: pkix.Name{CommonName: "dorisgo authority"}, NotBefore: from, NotAfter: until,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
		SubjectKeyId: []byte(rand.Text()), // strict clients, such as Python's, demand that the certificate refers to it
	}
	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: "dorisgo"}, NotBefore: from, NotAfter: until, DNSNames: hosts,
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	caDER, caErr := x509.CreateCertificate(rand.Reader, ca, ca, caKey.Public(), caKey)
	der, err := x509.CreateCertificate(rand.Reader, cert, ca, key.Public(), caKey)
	return map[string][]byte{
		"ca.crt":  pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: caDER}),
		"tls.crt": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		"tls.key": pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}),
	}, errors.Join(caErr, err)
}
