import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import { commonNameOf, isForHost, isForPeerUrl } from './certificate-names.ts';

const authority = CertificateAuthority.create();

/** Names `*.a.example` and 10.0.0.1, and no URL. */
const hostsOnly = new X509Certificate(`-----BEGIN CERTIFICATE-----
MIIBXTCCAQOgAwIBAgIUPjhV46FSYAKjdPQoixevoAqwVNYwCgYIKoZIzj0EAwIw
DTELMAkGA1UEAwwCbjEwIBcNMjYxMjIyMjE0ODUzWhgPMjEyNjExMjgyMTQ4NTNa
MA0xCzAJBgNVBAMMAm4xMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEEr3c4foU
/b97cpKi+4GJjto5e5Qlo1zAzjkrVaR7W4h0I+pUE/Mkv1udActfGm/Zh0XJgoB5
asZULo86ApXjAKM/MD0wHAYDVR0RBBUwE4ILKi5hLmV4YW1wbGWHBAoAAAEwHQYD
VR0OBBYEFD2GJ4MXgWj5/qQoJHFvbzpv/GAtMAoGCCqGSM49BAMCA0gAMEUCIBXi
rYxvqtEkmxF0O0cuxZLZZf3NTl9DMMR7HHO3IkjFAiEA3baUsW/TmBBc1pUOK1M5
kfW9JxMgHxvdendXdV5kok8=
-----END CERTIFICATE-----`);

/** Names the host `x, URI:https://10.0.0.2:2380, y` and 10.0.0.1. */
const deceptive = new X509Certificate(`-----BEGIN CERTIFICATE-----
MIIBcTCCARegAwIBAgIUa1pcCLDhPc3ZU1MgSrw0GBDyqi0wCgYIKoZIzj0EAwIw
DTELMAkGA1UEAwwCbjEwIBcNMjYxMjIyMjE0ODUzWhgPMjEyNjExMjgyMTQ4NTNa
MA0xCzAJBgNVBAMMAm4xMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEetFILfjp
GJ/ydz43hmEQiyYRzqIuQFSoI65b2d+Q9Ne23yHnE2C+JZz5oxzT4UZcfx5SLTI2
76j1W+/h0ZTnv6NTMFEwMAYDVR0RBCkwJ4IfeCwgVVJJOmh0dHBzOi8vMTAuMC4w
LjI6MjM4MCwgeYcECgAAATAdBgNVHQ4EFgQU7EXHBPKI8Y+OuUsIZ/U+VumQZ/Qw
CgYIKoZIzj0EAwIDSAAwRQIgaP+8JUsaKepVPxXOYdTvx7lABQxTRwVFwwWyW+pk
ac8CIQCNjL5BOOzD3X1UKT/RBfM5rt59If4jynqyeeWyLM3KHw==
-----END CERTIFICATE-----`);

test('a certificate with URLs is for one member, also if others run on its host', () => {
  const { certificate } = authority.issueMember({ name: 'n1', peerUrl: 'https://N1.example:2380' });
  const n1 = new X509Certificate(certificate);
  assert.ok(isForPeerUrl(n1, 'https://n1.example:2380'));
  assert.ok(!isForPeerUrl(n1, 'https://n1.example:2381'));
  assert.ok(!isForPeerUrl(n1, 'https://n2.example:2380'));
  assert.ok(isForPeerUrl(n1, 'http://n1.example:2381'), 'a member without TLS so far');
});

test('a certificate without URLs is for the members on its hosts', () => {
  assert.ok(isForPeerUrl(hostsOnly, 'https://n1.a.example:2380'));
  assert.ok(isForPeerUrl(hostsOnly, 'https://10.0.0.1:2381'));
  assert.ok(!isForPeerUrl(hostsOnly, 'https://n1.b.example:2380'));
  assert.ok(!isForPeerUrl(hostsOnly, 'https://x.n1.a.example:2380'));
  assert.ok(!isForPeerUrl(hostsOnly, 'https://10.0.0.2:2380'));
});

test('a name that looks like several is one', () => {
  assert.match(deceptive.subjectAltName ?? '', / URI:https:\/\/10\.0\.0\.2:2380/);
  assert.ok(!isForPeerUrl(deceptive, 'https://10.0.0.2:2380'));
  assert.ok(isForPeerUrl(deceptive, 'https://10.0.0.1:2380'));
});

test('the common name is no name of a host', () => {
  const client = new X509Certificate(authority.issueClient('db.example').certificate);
  assert.equal(commonNameOf(client), 'db.example');
  assert.ok(!isForHost(client, 'db.example'));
});

test('hosts match as in Go, and an allowed host may be a domain', () => {
  const hosts = ['*.store', 'n1.a.example'];
  const pod = new X509Certificate(
    authority.issueMember({ name: 'n1', peerUrl: 'https://n1:2380', hosts }).certificate,
  );
  for (const host of ['a.store', 'a.store.', '.a.example']) assert.ok(isForHost(pod, host), host);
  for (const host of ['store', 'a.b.store', '.b.example']) assert.ok(!isForHost(pod, host), host);
  assert.ok(isForPeerUrl(hostsOnly, 'https://n1.a.example.:2380'));
});

test('of several common names the last counts', () => {
  const certificate = new X509Certificate(`-----BEGIN CERTIFICATE-----
MIIBVzCCAQmgAwIBAgIUTFfCWA/bm+PR8dV9TdPvxhAGw/EwBQYDK2VwMCAxDjAM
BgNVBAMMBVVzZXJzMQ4wDAYDVQQDDAVhbGljZTAgFw0yNjEyMjYyMTIyMTZaGA8y
MTI2MTIwMjIxMjIxNlowIDEOMAwGA1UEAwwFVXNlcnMxDjAMBgNVBAMMBWFsaWNl
MCowBQYDK2VwAyEAYeBMRhRiRS3LfnnSM3VacKo6Lvds12fvy0rn1DgINrqjUzBR
MB0GA1UdDgQWBBTWHVy3hqS2dwO5PAxReaHPbfSW0zAfBgNVHSMEGDAWgBTWHVy3
hqS2dwO5PAxReaHPbfSW0zAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBAHaKHYqR
nsX9WA3C18E/gZNzGDI0TDGgDsXx/eJXkVOat+KCpLx25G3ZW/RoIfwGt7+ImuFJ
LUcwdThRhi9zag0=
-----END CERTIFICATE-----`);
  assert.equal(certificate.subject, 'CN=Users\nCN=alice');
  assert.equal(commonNameOf(certificate), 'alice');
});
