/** The classes of samples, as indices: one byte each up to 256 classes, and two above. */

export type LabelArray = Uint8Array | Uint16Array;

export const byteClassesMax = 256;

export const bytesPerLabel = (classes: number): number => (classes > byteClassesMax ? 2 : 1);

/** Labels that are all 0. */
export function newLabels(classes: number, samples: number): LabelArray {
  return classes > byteClassesMax ? new Uint16Array(samples) : new Uint8Array(samples);
}

/** Collects the label of each row, in an array that is wide enough for this many classes. */
export function labelsOf<Row>(classes: number, rows: ArrayLike<Row>, labelOf: (row: Row) => number): LabelArray {
  const labels = newLabels(classes, rows.length);
  for (let at = 0; at < rows.length; at += 1) labels[at] = labelOf(rows[at]!);
  return labels;
}

/** Little-endian, as WebAssembly and all supported machines are. */
export function bytesOfLabels(classes: number, labels: LabelArray): Uint8Array {
  const sized = newLabels(classes, labels.length);
  sized.set(labels);
  return new Uint8Array(sized.buffer);
}

export function labelsOfBytes(classes: number, bytes: Uint8Array): LabelArray {
  return classes > byteClassesMax ? new Uint16Array(new Uint8Array(bytes).buffer) : bytes;
}

/**
 * Whether there are so many different labels that they are probably a measured quantity, or the names of the samples.
 */
export function areHardlyClasses(classes: number, samples: number): boolean {
  return classes > byteClassesMax && samples < 2 * classes;
}
