import type { Library } from './contained-libraries.ts';

/** A component, as CycloneDX describes it. */
export type Component = {
  readonly type: 'application' | 'library';
  readonly 'bom-ref': string;
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  readonly cpe?: string;
  readonly licenses: readonly object[];
};

type NpmPackage = Pick<Library, 'name' | 'version' | 'license'>;
type Product = NpmPackage & { readonly publishedName?: string };

/** Trivy and Syft recognize the file by the end of this name. */
export const billName = 'quorate.cdx.json';

/**
 * The text of a CycloneDX file, which says that `product` contains these components. It has no time and no serial number,
 * so that every build of a commit gives the same bytes.
 */
export function billOfMaterials(product: Product, components: readonly Component[]): string {
  // Scanners look up the package URL, and `quorate` on npm is an unrelated package.
  const name = product.publishedName ?? product.name;
  const own: Component = { ...npmComponent({ ...product, name }), type: 'application' };
  const bill = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: own },
    components,
    dependencies: [{ ref: own.purl, dependsOn: components.map(({ purl }) => purl) }],
  };
  return `${JSON.stringify(bill, null, 2)}\n`;
}

export function npmComponent({ name, version, license }: NpmPackage): Component {
  const purl = `pkg:npm/${name.split('/').map(encodeURIComponent).join('/')}@${encodeURIComponent(version)}`;
  const licenses = [license.includes(' ') ? { expression: license } : { license: { id: license } }];
  return { type: 'library', 'bom-ref': purl, name, version, purl, licenses };
}

/** Scanners know the advisories of Node.js by its CPE name. */
export function nodeComponent(version: string): Component {
  const purl = `pkg:generic/node@${version}`;
  const cpe = `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`;
  const licenses = [{ license: { id: 'MIT' } }];
  return { type: 'application', 'bom-ref': purl, name: 'node', version, purl, cpe, licenses };
}
