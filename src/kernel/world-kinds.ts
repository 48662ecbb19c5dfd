/** The observation kinds that a world makes itself; properties watch them like those of nodes. */
export const worldKinds: Readonly<Record<string, string>> = {
  'world-adversary-started': 'an adversary started an incarnation: `as` says which',
  'world-battery-emptied': 'the battery of a device is empty, and its node stops',
  'world-device-read': 'the reading of a device has changed: `batteryPercent`, `celsius`, `isThrottled`',
  'world-device-used':
    "a device's use in the run: `joules`, `batteryJoules`, `meteredBytes`, `throttledSeconds`, `busySeconds`",
  'world-fault-hit': 'a fault changed something: `fault` is its id, `what` what it did',
  'world-floods-ended': 'a run with a `flood` is over: its honest `clients` have kept this `share` of their service',
  'world-frame-fate': 'a frame was not delivered normally: what happened to it',
  'world-frame-routed':
    'a frame from or to a client of a proxy arrived: `isDirect` says whether it went around the proxy',
  'world-intruder-failed': 'the fault `intrude` cannot evaluate a recipe: `step` counts from 1, `reason` says why',
  'world-intruder-finished': 'the fault `intrude` has taken its last step',
  'world-intruder-learned': 'the intruder can compute the value that `node` calls `secret`',
  'world-key-leaked': 'the intruder has read the static keys of `node`',
  'world-killed': 'an incarnation ended: `incarnation` counts it, `how` says whether by a kill or a loss of power',
  'world-left': 'a node shut down gracefully',
  'world-proxy-failed': 'a dial failed at the proxy, for a `reason`',
  'world-radio-linked': 'the radio opened a link between this node and `peer`',
  'world-radio-unlinked': 'the radio link between this node and `peer` ended, for a `reason`',
  'world-rejected': 'a message was refused, and why',
  'world-restored': 'an incarnation started, with the records restored from its disk',
  'world-run-ended': 'the run is over: `complete` says whether it was cut short',
  'world-save-acknowledged': 'a record is on a disk',
  'world-thief-tried': 'a thief tried the secrets of this node on a message: its `period`, and whether it was `read`',
};

/** Kinds that a world observes of itself; no role may record them. */
export function isWorldKind(kind: string): boolean {
  return kind.startsWith('world-');
}
