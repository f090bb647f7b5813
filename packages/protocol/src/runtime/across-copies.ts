/**
 * Lets `instanceof` accept the instances of every copy of a class. A process has two copies if it loads the package
 * `quorate`, which contains its own, beside a package `@quorate/*`. Subclasses still accept only their own instances.
 *
 * `name` identifies the class between copies and releases, so it must never change.
 */
export function recognizeAcrossCopies(type: { readonly prototype: object }, name: string): void {
  const brand = Symbol.for(`quorate.${name}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === 'object' && value !== null && brand in value;
    },
  });
}
