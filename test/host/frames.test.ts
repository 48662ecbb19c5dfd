import { describe, expect, it } from 'vitest';
import { frameIdentityText } from '../../src/host/frames.ts';

describe('the identity of a frame as text', () => {
  const frame = {
    from: 'worker-03',
    incarnation: 0,
    to: 'aggregator-00',
    kind: 'UpdateSubmitted',
    key: 'round=5',
    occurrence: 0,
  };

  it('names sender, life, receiver, kind, key and occurrence', () => {
    expect(frameIdentityText(frame)).toBe('worker-03#0>aggregator-00 UpdateSubmitted round=5 /0');
    expect(frameIdentityText({ ...frame, incarnation: 2, occurrence: 7 })).toBe(
      'worker-03#2>aggregator-00 UpdateSubmitted round=5 /7',
    );
  });

  it('leaves out a key that the message does not declare', () => {
    expect(frameIdentityText({ ...frame, kind: 'Heartbeat', key: '' })).toBe('worker-03#0>aggregator-00 Heartbeat /0');
  });
});
