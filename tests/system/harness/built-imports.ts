// For `node --import`: in a suite, a program then imports the build, which loads much faster than the sources.
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';

const command = process.env['QUORATE_TEST_COMMAND'];

/** The packages of this and of earlier releases need more of their client than `quorate` exports. */
const isOfPackage = (url = ''): boolean => /\/packages\/\w+\/src\//.test(url);

if (command !== undefined) {
  const { href: url } = new URL('../dist/index.js', pathToFileURL(command));
  // The build exports the client, too. A second copy would have other classes of errors.
  const names = ['quorate', '@quorate/client'];
  registerHooks({
    resolve: (name, context, next) =>
      names.includes(name) && !isOfPackage(context.parentURL)
        ? { url, shortCircuit: true }
        : next(name, context),
  });
}
