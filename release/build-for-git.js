// To install a git URL, npm runs `npm install` in a temporary clone with this variable, and packs the clone without running
// `prepack`. So this is the script `prepare` of a workspace. As one of the root, it would also be in the packed file, where npm
// warns of it. A developer's clone runs the sources as they are, and needs no build.
if (process.env._PACOTE_NO_PREPARE_ !== undefined) await import('./build.ts');
