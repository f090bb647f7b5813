// Gives every property test in this process the same seed, so that a suite tries the same cases for every commit.
// `QUORATE_PROPERTY_SEED` chooses another seed. A test that names its own seed keeps it.
import fc from 'fast-check';

const seed = process.env['QUORATE_PROPERTY_SEED'] ?? '1';
if (!/^-?\d+$/.test(seed)) throw new Error(`QUORATE_PROPERTY_SEED must be an integer, but is "${seed}"`);
fc.configureGlobal({ seed: Number(seed) });
