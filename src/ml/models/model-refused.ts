/** A user's model that cannot be used, and why. `path` is the key under `model` that is wrong. */
export class ModelRefused extends Error {
  static override readonly name: string = 'ModelRefused';
  override readonly name: string = 'ModelRefused';
  readonly path: readonly string[];

  constructor(message: string, path: readonly string[] = []) {
    super(message);
    this.path = path;
  }
}
