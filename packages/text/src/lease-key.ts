/** The key of a lock or a candidate ends with the id of its lease, which is decimal in the npm package etcd3. */
export function isNamedAfterLease(key: string, lease: bigint): boolean {
  const name = key.slice(key.lastIndexOf('/') + 1).replace(/^0+/, '');
  return name === lease.toString(16) || name === lease.toString();
}
