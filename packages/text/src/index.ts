export * from './advice.ts';
export type { Term } from './advice-terms.ts';
export { canonicalUrl, namesHost, sameUrl } from './files/host-names.ts';
export { hasSecretText, looksLikeKey } from './files/secret-text.ts';
export { certificateBlocks, type PemBlock, PemError, pemBlocks, pemText } from './files/pem-file.ts';
export {
  decoderFor,
  decodeTextFile,
  notUtf8,
  TextFileDecoder,
  type TextFileOptions,
} from './files/text-file.ts';
export { type DurationUnit, formatDuration, parseDuration } from './duration.ts';
export { nearestName } from './nearest-name.ts';
export { editDistance } from './edit-distance.ts';
export { MalformedValue } from './malformed-value.ts';
export { describeUsage, shortName, sizeText } from './usage-text.ts';
export { formatDate } from './format-date.ts';
export { isNamedAfterLease } from './lease-key.ts';
export { shellWord } from './shell-word.ts';
