let printers: readonly ((warning: Error) => void)[] = [];

/** Node.js 22 and early versions of 24 say this whenever SQLite is loaded, and a user can do nothing about it. */
export function isAboutSqlite({ name, message }: Error): boolean {
  return name === 'ExperimentalWarning' && message.startsWith('SQLite ');
}

/** The listeners that print warnings. Others belong to preloaded modules. */
export function warningPrinters(): readonly ((warning: Error) => void)[] {
  return process.listeners('warning').filter((each) => each.name === 'onWarning' || each === printOthers);
}

/** Lets Node.js print every warning of this process except that about SQLite. Call it once. */
export function hideSqliteWarning(): void {
  printers = warningPrinters();
  for (const printer of printers) process.off('warning', printer);
  process.on('warning', printOthers);
}

function printOthers(warning: Error): void {
  // SQLite's threads would repeat the warning, unless they start with this variable. It is not set earlier, because
  // the programs that `lock` and `watch` run would inherit it.
  if (isAboutSqlite(warning)) process.env['NODE_NO_WARNINGS'] = '1';
  else for (const printer of printers) printer(warning);
}
