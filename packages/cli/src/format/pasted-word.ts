/** Quotes a word of a printed command: for PowerShell on Windows, and for a POSIX shell elsewhere. */
export function pastedWord(word: string): string {
  const isWindows = process.platform === 'win32';
  // PowerShell makes a list of words with commas.
  if ((isWindows ? /^[\w.:/\\-]+$/ : /^[\w.,:=/-]+$/).test(word)) return word;
  return `'${word.replaceAll("'", isWindows ? "''" : "'\\''")}'`;
}
