/** A requester keeps each lease in two slots. No crash while it erases them may bring back the older slot. */
import { expect, test } from 'vitest';
import * as joints from '../../../src/actors/market/leasing/joint-state.ts';
import * as leases from '../../../src/actors/market/leasing/state.ts';
import type { Value } from '../../../src/kernel/codec.ts';

type Save = readonly [key: string, value: Value, ticket: string];

/** The state of a requester, its disk, and the saves that have not reached the disk. */
function createRequester() {
  const own = { state: leases.firstLeasingState, set: (changes: object) => (own.state = { ...own.state, ...changes }) };
  const pending: Save[] = [];
  const disk: Record<string, Value> = {};
  const step = {
    context: { ticks: 1 },
    save: (...save: Save) => pending.push(save),
    answer() {},
    observe() {},
  } as never;
  function flush(finish: typeof leases.finishLeaseSave): void {
    for (const [key, value, ticket] of pending.splice(0)) {
      disk[key] = value;
      finish(step, own, { type: 'saved', key, ticket });
    }
  }
  /** The state after a restart, for a crash after each of the pending saves. */
  const restoreAfterEachSave = (): leases.LeasingState[] =>
    pending.map(([key, value]) => {
      disk[key] = value;
      own.state = leases.firstLeasingState;
      leases.restoreLeases(own, disk);
      joints.restoreJoints(step, own, disk);
      return own.state;
    });
  return { own, step, flush, restoreAfterEachSave };
}

test.each([2, 3])('a lease that was saved %i times is settled or gone after a crash during its erasure', (saves) => {
  const { own, step, flush, restoreAfterEachSave } = createRequester();
  const add = (number: number): void => {
    const fresh = { id: `lease-${number}`, request: { number }, training: {}, lease: null, absence: null };
    leases.addLease(step, own, 'call', fresh as never);
  };
  add(0);
  for (let saved = 1; saved <= saves; saved += 1) {
    leases.updateLeaseRecord(own, 'lease-0', { lease: { status: saved < saves ? 'running' : 'settled' } } as never);
    leases.saveLease(step, own, own.state.held['lease-0']!);
    flush(leases.finishLeaseSave);
  }
  for (let number = 1; number <= 256; number += 1) add(number);
  expect(restoreAfterEachSave().map(({ held }) => held['lease-0']?.kept.lease!.status)).toEqual(['settled', undefined]);
});

test.each([2, 3])('a joint lease that was saved in %i rounds has its last round or is gone', (rounds) => {
  const { own, step, flush, restoreAfterEachSave } = createRequester();
  const joint = { id: 'joint', serial: 0, members: [], common: null, training: { rounds } };
  joints.addJoint(own, 'call', joint as never);
  for (let round = 1; round <= rounds; round += 1) {
    joints.updateJointRecord(own, 'joint', { round });
    joints.saveJoint(step, own, own.state.joints!['joint']!);
    flush(joints.finishJointSave);
  }
  joints.eraseJoint(step, own, 'joint');
  expect(restoreAfterEachSave().map((state) => state.joints?.['joint']?.joint.round)).toEqual([rounds, undefined]);
});
