/** The note on negative labels, which mark samples without a class in many data sets. */

/** `classes` are the names of the classes in their order. */
export function notesOnNegativeLabels(classes: readonly string[]): readonly string[] {
  const shifted = classes.findIndex((name) => Number(name) >= 0);
  if (shifted < 1 || !classes.every((name) => /^-?\d+$/u.test(name))) return [];
  const numbering = `The label ${classes[0]} is learned as class 0, and the label ${classes[shifted]} as class ${shifted}.`;
  // The labels -1 and 1 are a usual way to write two classes.
  if (classes.join() === '-1,1') return [numbering];
  return [`${numbering} If a negative label marks samples without a class, remove those samples.`];
}
