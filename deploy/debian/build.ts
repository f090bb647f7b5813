// Packs dist/quorate as a Debian package, dist/quorate_VERSION_ARCHITECTURE.deb. Only dpkg-deb is needed for that.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { billName } from '../../release/bill-of-materials.ts';
import { copyManual } from '../../release/manual.ts';
import { dist, root } from '../../release/root-package.ts';

const content = join(dist, 'debian');
const executable = join(dist, 'quorate');
const architectures: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64' };

const architecture = architectures[process.arch];
if (architecture === undefined) throw new Error(`no name in Debian is known for ${process.arch}`);
// With a tilde, Debian knows that 1.0.0 comes after 1.0.0-rc.1.
const version = quorate('--version').trim().replace('-', '~');
/** Debian's tools read these variables, too. */
const { DEBFULLNAME = 'Quorate', DEBEMAIL = 'quorate@localhost' } = process.env;
const maintainer = `${DEBFULLNAME} <${DEBEMAIL}>`;

/** What the executable prints. */
function quorate(...args: readonly string[]): string {
  return execFileSync(executable, args, { encoding: 'utf8' });
}

/** Writes a file of the package. */
function put(path: string, data: string | Buffer, mode = 0o644): void {
  const file = join(content, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, data, { mode });
}

function source(name: string): Buffer {
  return readFileSync(join(import.meta.dirname, name));
}

/** A page for `man` with the help text as it is. */
function manualPage(): string {
  const help = quorate('--help')
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll(/^(?=[.'])/gm, '\\&');
  return `.TH QUORATE 1 "" "quorate ${version}"
.SH NAME
quorate \\- replicated, linearizable key\\-value store
.SH DESCRIPTION
.nf
${help}.fi
.SH FILES
.TP
/etc/quorate/quorate.yaml
configures the member that quorate.service runs
.TP
/var/lib/quorate
has its data
.TP
/usr/share/doc/quorate/README.md
is the first page of the manual
`;
}

/** Describes the package. `size` is in KiB. */
function controlFile(size: number): string {
  return `Package: quorate
Version: ${version}
Architecture: ${architecture}
Maintainer: ${maintainer}
Installed-Size: ${size}
Depends: adduser, libatomic1, libc6 (>= 2.28), libgcc-s1, libstdc++6
Section: database
Priority: optional
Description: replicated, linearizable key-value store
 Quorate keeps a copy of the data on each of three to nine members, which agree
 on every change by Raft. It serves the API of etcd 3.
`;
}

function changelog(): string {
  const date = new Date().toUTCString().replace('GMT', '+0000');
  return `quorate (${version}) unstable; urgency=medium

  * Release ${version}.

 -- ${maintainer}  ${date}
`;
}

process.umask(0o022);
rmSync(content, { recursive: true, force: true });
put('usr/bin/quorate', readFileSync(executable), 0o755);
put('usr/lib/systemd/system/quorate.service', source('quorate.service'));
put('etc/quorate/quorate.yaml', source('quorate.yaml'));
put('usr/share/bash-completion/completions/quorate', quorate('completion', 'bash'));
put('usr/share/zsh/vendor-completions/_quorate', quorate('completion', 'zsh'));
put('usr/share/fish/vendor_completions.d/quorate.fish', quorate('completion', 'fish'));
for (const name of ['dashboard.json', 'prometheus.yaml', 'rules.yaml']) {
  put(`usr/share/quorate/monitoring/${name}`, source(`../monitoring/${name}`));
}
// Small images leave out /usr/share/doc, and their scanners need this file.
put(`usr/share/quorate/${billName}`, readFileSync(join(dist, 'executable.cdx.json')));
copyManual(root, join(content, 'usr/share/doc/quorate'));
put('usr/share/man/man1/quorate.1.gz', gzipSync(manualPage(), { level: 9 }));
put('usr/share/doc/quorate/copyright', source('copyright'));
put('usr/share/doc/quorate/licenses.gz', gzipSync(readFileSync(join(dist, 'licenses.txt')), { level: 9 }));
put('usr/share/lintian/overrides/quorate', source('lintian-overrides'));
put('usr/share/doc/quorate/changelog.gz', gzipSync(changelog(), { level: 9 }));

const files = globSync('**', { cwd: content }).filter((path) => statSync(join(content, path)).isFile());
const sizes = files.map((path) => statSync(join(content, path)).size);
const sums = files
  .filter((path) => !path.startsWith('etc/'))
  .map(
    (path) =>
      `${createHash('md5')
        .update(readFileSync(join(content, path)))
        .digest('hex')}  ${path}\n`,
  );
put('DEBIAN/control', controlFile(Math.ceil(sizes.reduce((sum, size) => sum + size, 0) / 1024)));
put('DEBIAN/conffiles', '/etc/quorate/quorate.yaml\n');
put('DEBIAN/md5sums', sums.join(''));
for (const script of ['postinst', 'prerm', 'postrm']) put(`DEBIAN/${script}`, source(script), 0o755);

const file = join(dist, `quorate_${version}_${architecture}.deb`);
// More compression would take minutes and save a tenth.
execFileSync('dpkg-deb', ['--root-owner-group', '-Zxz', '-z1', '--build', content, file], {
  stdio: 'inherit',
});
