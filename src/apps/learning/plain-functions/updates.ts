/** Reads the updates that a user gives to a rule or an attack. */

/** Copies them. Throws, in the name of `user`, unless there is at least one, and all are finite and of one length. */
export function toUpdates(given: readonly ArrayLike<number>[], user: string): Float32Array[] {
  if (given.length === 0) throw new RangeError(`${user} got no updates: give at least one`);
  return given.map((numbers, place) => {
    const update = Float32Array.from(numbers);
    if (update.length !== given[0]!.length) {
      throw new RangeError(
        `${user}: update ${place} has ${update.length} numbers, and update 0 has ${given[0]!.length}`,
      );
    }
    if (!update.every(Number.isFinite)) {
      throw new RangeError(`${user}: update ${place} has a value that is no finite number`);
    }
    return update;
  });
}
