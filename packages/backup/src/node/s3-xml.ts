/** Reads S3's answers. They are flat: no element contains one of its own name, and none that matters has attributes. */

/** The raw content of each element of this name. */
export function elementsOf(xml: string, name: string): string[] {
  const contents: string[] = [];
  const opening = `<${name}>`;
  for (let start = xml.indexOf(opening); start !== -1; ) {
    const end = xml.indexOf(`</${name}>`, start);
    if (end === -1) break;
    contents.push(xml.slice(start + opening.length, end));
    start = xml.indexOf(opening, end);
  }
  return contents;
}

const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** The text of the first element of this name. */
export function textOf(xml: string, name: string): string | undefined {
  return elementsOf(xml, name)[0]?.replaceAll(
    /&(amp|lt|gt|quot|apos|#\d{1,7}|#x[\da-fA-F]{1,6});/g,
    (whole, entity: string) => {
      const codePoint = Number(entity.replace('#', '0'));
      return entities[entity] ?? (codePoint <= 0x10ffff ? String.fromCodePoint(codePoint) : whole);
    },
  );
}

/** Whether the document is whole, and its root has this name. */
export function isDocument(xml: string, root: string): boolean {
  return xml.trimEnd().endsWith(`</${root}>`);
}

export function escapeXml(text: string): string {
  return text.replaceAll(/[&<>]/g, (mark) => `&#${mark.charCodeAt(0)};`);
}
