/** A search finds a site of FedBuff or gossip that repeats work without a charge, and nothing in the sound ones. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { asyncWorker } from '../../../../src/actors/asynchronous/worker.ts';
import { gossipLearner } from '../../../../src/actors/swarm/gossip-learner.ts';
import {
  compute,
  type IssuedCommand,
  type RoleAction,
  type RoleDefinition,
  type RoleEvent,
} from '../../../../src/authoring/actors/define.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { searchScenario } from '../../../../src/testing/search-scenario.ts';
import { altered, withActions } from '../../../support/actors/altered-actions.ts';

type Action = RoleAction<{ isRepeating?: boolean }, RoleEvent>;

const ticketOf = (command: IssuedCommand): ValueMap => (command.type === 'vault' ? (command.ticket as ValueMap) : {});

/** A restarted site takes its first training for the one that it paid for before the crash, and skips the vault. */
const skipCharge = (honest: Action): Action =>
  altered(honest, (honestly, given) => {
    const { context, commands } = honestly(given);
    if ('records' in given.event) {
      return { wholeContext: { ...context, isRepeating: Object.keys(given.event.records).length > 0 }, commands };
    }
    const index = commands.findIndex((command) => ticketOf(command)['awaits'] === 'opening');
    if (index < 0 || context.isRepeating !== true) return { wholeContext: context, commands };
    const unpaid = compute('learning/train', 'train', ticketOf(commands[index]!)['input']!);
    return { wholeContext: { ...context, isRepeating: false }, commands: commands.with(index, unpaid) };
  });

function plantBug(role: RoleDefinition): RoleDefinition {
  const actions = Object.entries(role.machine.implementations.actions);
  return withActions(role, Object.fromEntries(actions.map(([name, action]) => [name, skipCharge(action as Action)])));
}

it.each([
  ['private-fedbuff', asyncWorker],
  ['private-gossip', gossipLearner],
])('%s', async (name, role) => {
  const file = join(import.meta.dirname, `../../../../scenarios/${name}.yaml`);
  const planted = await searchScenario(file, { runs: 60, roles: [plantBug(role)] });
  expect(planted.failure?.message).toContain('released a new update without a new charge');

  const sound = await searchScenario(file, { runs: 60 });
  expect(sound.failure?.message).toBeUndefined();
  expect(sound.hunt).toBe('clean');
});
