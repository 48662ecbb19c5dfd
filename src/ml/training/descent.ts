/** Runs gradient descent steps on a network's parameters. */
export interface Descent {
  /** One step over these samples of the shard. Returns the sum of their losses before it, in nats. */
  step(samples: Uint32Array): number;
  /** The parameters as they are now, as a copy. */
  weights(): Float32Array;
  /** Frees its memory; the object must not be used afterwards. */
  free(): void;
}

export interface DescentOptions {
  /** Maximum number of samples per step. */
  readonly batch: number;
  /** Learning rate. */
  readonly rate: number;
  readonly momentum: number;
}
