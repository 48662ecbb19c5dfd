/** Plans of live networks for tests of what is written from them, and what every target has to keep. */
import { fc } from '@fast-check/vitest';
import { expect } from 'vitest';
import { learning } from '../../src/actors/learning/system.ts';
import type { NetworkPlan } from '../../src/deploy/network-plan.ts';
import { nodeIdsOf } from '../../src/live/service/network/roster.ts';

/** A plan for some numbers of nodes, whose keys are told apart by their first bytes. */
export function networkPlan(counts: Readonly<Record<string, number>>): NetworkPlan {
  const indices = Object.entries(counts).map(([role, count]) => [
    role,
    Array.from({ length: count }, (_, index) => index),
  ]);
  const nodes = Object.fromEntries(indices) as NetworkPlan['nodes'];
  const publicKeys = nodeIdsOf(nodes).map((id, position) => {
    const key = new Uint8Array(32);
    new DataView(key.buffer).setUint32(0, position);
    return [id, key] as const;
  });
  return {
    name: 'calm',
    scenario: 'scenarios/calm.yaml',
    image: 'orrery-node:latest',
    memoryMib: 512,
    nodes,
    duties: [learning.duties!],
    publicKeys: new Map(publicKeys),
    scenarioText: 'name: calm\n',
    overrides: [],
    folder: 'deploy/calm',
    isCheckout: true,
    needsData: false,
  };
}

/** Numbers of nodes, some roles being absent; never nobody at all. */
export const someCounts = fc.record(
  { aggregator: fc.nat(7), bootstrap: fc.nat(3), client: fc.nat(12), worker: fc.integer({ min: 1, max: 130 }) },
  { requiredKeys: ['worker'] },
);

/** A name that a DNS server and Kubernetes take (RFC 1123). */
export const dnsLabel = /^(?=.{1,63}$)[a-z0-9]+(?:-+[a-z0-9]+)*$/u;

/** Fails when something is there twice. */
export function expectDistinct(values: readonly unknown[]): void {
  expect(new Set(values).size).toBe(values.length);
}

/** Fails when a text holds a secret: a key in PEM, or one of the given texts. */
export function expectNoSecret(text: string, secrets: readonly string[] = []): void {
  expect(text).not.toContain('PRIVATE KEY');
  for (const secret of secrets) expect(text.includes(secret)).toBe(false);
}
