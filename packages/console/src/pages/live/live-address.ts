import { addressOf, currentLocation } from '../../navigation/location.ts';

/** The address of Live with these parameters changed, or removed if null. The others stay, because all views share the address. */
export function liveAddress(changes: Readonly<Record<string, string | null>>): string {
  const { page, query } = currentLocation();
  const merged = Object.entries({ ...(page === 'live' && Object.fromEntries(query)), ...changes });
  const kept = merged.filter((entry): entry is [string, string] => entry[1] !== null);
  return addressOf('live', Object.fromEntries(kept));
}
