/**
 * MiniSearch's options for the site's search. VitePress sends these functions to the browser as text, so each can use
 * nothing outside of its own body.
 */
export const searchOptions = {
  boostDocument: weightOfSection,
  // One wrong letter makes another word of a short one: "ssl" would find "ssh", and "add" would find "and".
  fuzzy: (term: string): number | false => (term.length > 4 ? 0.2 : false),
  // Words such as "at" and "no" begin too many others.
  prefix: (term: string): boolean => term.length > 2,
};

/**
 * The factor by which the search multiplies the score of a section. `id` is the section's address, such as
 * `/guides/locks.html#fencing-tokens`.
 */
function weightOfSection(id: string, _term: string, section?: Record<string, unknown>): number {
  // Users' pages are listed, so that a new design note needs no entry to rank behind them.
  const manual = /^\/(getting-started|guides|operating|reference|api|deploy|examples)\//;
  const readmes = /^\/(manual\.html|packages\/(client|adapters)\/)?(#|$)/;
  if (!manual.test(id) && !readmes.test(id)) return 0.1;
  // The definition of a term comes before other headings that mention it.
  if (id.startsWith('/getting-started/concepts')) return 1.25;
  // The beginning of a guide comes before a method of the same name.
  const headingsAbove = section?.['titles'] as readonly string[] | undefined;
  return id.startsWith('/guides/') && headingsAbove?.length === 0 ? 3 : 1;
}
