/** A new command is either tried with accidents, or listed as one that needs none. */
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { createProgram } from '../../../src/cli/program.ts';
import type { Surroundings } from '../../../src/terminal/surroundings.ts';
import { commandsOfSystems, type Commands } from './of-systems.ts';
import { fetchingData, writersWithProcesses, writersWithWorkers } from './writers-with-processes.ts';
import { writers } from './writers.ts';

const ofFramework: Commands = {
  readers: ['list', 'replay', 'status', 'verify', 'completion', 'node roster', 'node remove'],
  delegates: { ui: 'run' },
};
/** They need a running network, and meet their accidents in test/live/service. */
const triedWithNetwork = ['node join', 'node invite', 'node key', 'node training'];
const lists = [ofFramework, ...commandsOfSystems];
const readers = lists.flatMap((list) => list.readers ?? []);
const delegates = Object.fromEntries(lists.flatMap((list) => Object.entries(list.delegates ?? {})));

const commandsOf = ({ commands }: Command): string[] =>
  commands.flatMap((command) =>
    command.commands.length === 0 ? [command.name()] : commandsOf(command).map((name) => `${command.name()} ${name}`),
  );

test('every command that writes meets accidents', () => {
  const lines = [...writers, ...writersWithWorkers, ...writersWithProcesses, fetchingData].map(({ line }) => line);
  const isTried = (command: string): boolean => lines.some((line) => line.startsWith(`${command} `));
  const isListed = (command: string): boolean =>
    [...readers, ...triedWithNetwork, ...Object.keys(delegates)].some((listed) =>
      `${command} `.startsWith(`${listed} `),
    );
  const commands = commandsOf(createProgram({} as Surroundings, () => {}));
  const advice = 'list each command once: among the readers, delegates or writers of test/apps/SYSTEM/accidents.ts';
  expect(
    commands.filter((command) => isTried(command) === isListed(command)),
    advice,
  ).toEqual([]);
  expect(Object.values(delegates).filter((command) => !isTried(command))).toEqual([]);
});
