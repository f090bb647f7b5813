import { printable } from '@quorate/text/printable';

const encoder = new TextEncoder();

/** Cuts and escapes text that a client has chosen, so that it is safe in a log, a terminal and a report. */
export function clientText(text: string, maxLength = 100): string {
  const escaped = printable(encoder.encode(text.slice(0, maxLength + 1)));
  return escaped.length > maxLength ? `${escaped.slice(0, maxLength).toWellFormed()}...` : escaped;
}

/** A client's IP address. A listener at [::] sees the address of an IPv4 client with a prefix. */
export function hostOf(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '');
}

/** Such as `alice at 10.0.0.8`. */
export function clientName({ user, host }: { readonly user: string; readonly host: string }): string {
  return user === '' ? `a client at ${host}` : `${user} at ${host}`;
}
