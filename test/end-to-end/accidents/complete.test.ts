/** A new command is either tried with accidents, or listed here. */
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { createProgram } from '../../../src/cli/program.ts';
import type { Surroundings } from '../../../src/terminal/surroundings.ts';
import { fetchingData, writersWithProcesses, writersWithWorkers } from './writers-with-processes.ts';
import { writers } from './writers.ts';

const below = (verb: string, names: string): string[] => names.split(', ').map((name) => `${verb} ${name}`);

/** They write no file themselves. Some ask a running node or peer to store something. */
const readers = [
  ...'list replay status fingerprint lint-transport receipts ready verify completion'.split(' '),
  ...below('peer', 'page, status, list, ping, nearest, locate, disconnect, remove, key-exchange, chat, encryption'),
  ...below('peer', 'proxy, dataset, training, gradient, work, bundle send, bundle remove'),
  ...below('privacy', 'plan, spent, inventory, verify'),
  ...below(
    'chain',
    'status, block, account, validators, parameters, model, market, transfer, stake, unstake, register',
  ),
  ...below('chain', 'unjail, propose, vote, proposal, trust, verify, key show, council show, council send'),
  'market',
  'vm disassemble',
  'tunnel status',
  'tunnel classify',
  'data list',
  'data show',
];

/** They write only through the code of a command that is tried. */
const delegates = {
  ui: 'run',
  chat: 'peer start',
  'chain start': 'node',
  'tunnel serve': 'peer start',
  'tunnel connect': 'peer start',
  'chain council cancel': 'chain council schedule',
  'chain council members': 'chain council schedule',
  infer: 'data fetch',
  serve: 'data fetch',
};

const commandsOf = ({ commands }: Command): string[] =>
  commands.flatMap((command) =>
    command.commands.length === 0 ? [command.name()] : commandsOf(command).map((name) => `${command.name()} ${name}`),
  );

test('every command that writes meets accidents', () => {
  const lines = [...writers, ...writersWithWorkers, ...writersWithProcesses, fetchingData].map(({ line }) => line);
  const isTried = (command: string): boolean => lines.some((line) => line.startsWith(`${command} `));
  const isListed = (command: string): boolean =>
    [...readers, ...Object.keys(delegates)].some((listed) => `${command} `.startsWith(`${listed} `));
  const commands = commandsOf(createProgram({} as Surroundings, () => {}));
  expect(commands.filter((command) => isTried(command) === isListed(command))).toEqual([]);
  expect(Object.values(delegates).filter((command) => !isTried(command))).toEqual([]);
});
