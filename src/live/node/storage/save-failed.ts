/** The error for a record that was not saved. The role gets it as an answer; it never ends the node. */

/**
 * `diskFull`: there is no room for it; `tooManyRecords`: the node has reached its limit of keys; `damaged`:
 * the disk or the file of records did not take it. The first two are also failures in the simulator.
 */
export type SaveFailure = 'diskFull' | 'tooManyRecords' | 'damaged';

/** Rejects the promise of a save that did not become durable; the key keeps its earlier record. */
export class SaveFailed extends Error {
  static override readonly name = 'SaveFailed';
  override readonly name = 'SaveFailed';
  readonly key: string;
  readonly reason: SaveFailure;

  constructor(key: string, reason: SaveFailure, cause?: unknown) {
    super(`the record "${key}" was not saved: ${reason}`, cause === undefined ? {} : { cause });
    this.key = key;
    this.reason = reason;
  }
}
