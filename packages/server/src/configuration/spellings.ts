/** The boolean and number syntax that etcd accepts: Go's in flags and variables, and YAML 1.1's in files. */

/** Reads what Go's `strconv.ParseBool` reads. Null for any other text. */
export function goBoolean(text: string): boolean | null {
  if (/^(1|t|T|true|True|TRUE)$/.test(text)) return true;
  return /^(0|f|F|false|False|FALSE)$/.test(text) ? false : null;
}

/** Reads the booleans of YAML 1.1, and those of Go. Null for any other text. */
export function fileBoolean(text: string): boolean | null {
  if (/^(y|Y|yes|Yes|YES|on|On|ON)$/.test(text)) return true;
  return /^(n|N|no|No|NO|off|Off|OFF)$/.test(text) ? false : goBoolean(text);
}

/**
 * Rewrites a whole number such as `0x10`, `+1_000` or `8.589934592e+09` in decimal digits. Any other text is only
 * trimmed. Unlike in Go, a leading zero does not make a number octal. Only the prefix `0o` does.
 */
export function inDecimal(text: string): string {
  const trimmed = text.trim();
  if (!/^\+?(0x(_?[\da-f])+|0o(_?[0-7])+|0b(_?[01])+|\d(_?\d)*(\.\d*)?(e[+-]?\d+)?)$/i.test(trimmed))
    return trimmed;
  const number = Number(trimmed.replaceAll(/^\+|_/g, ''));
  return Number.isSafeInteger(number) ? String(number) : trimmed;
}
