/** Nothing in the framework is named after anything of a system. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { securityProperties, securityRecords } from '../../src/authoring/protocols/security.ts';
import { isFramework, registryFiles } from './folders.ts';
import { repositoryRoot as root } from './sources.ts';

const frameworkFiles = globSync('src/**/*.*', { cwd: root }).filter(isFramework);

/**
 * Words that mean something else outside of their system: frames are lost, and a node's configuration has a key
 * `bootstrap`.
 */
const otherwiseUsed = new Set([
  'loss',
  'bootstrap',
  // Every link has a peer, and every node may dial through a proxy.
  'peer',
  'proxy',
  'a dial failed at the proxy',
  // A limit of HTTP servers.
  'connections',
  // The caller that has a node's token.
  'owner',
  // A profile of devices.
  'phone',
  // A key of workloads.
  'mix',
  // Which nodes a registrar hears from.
  'attendance',
  // The framework defines these, and systems use them.
  ...Object.keys(securityRecords),
  ...securityProperties.map(({ name }) => name),
]);

it('the framework names no role, message, observation, promise, measure or adversary of a system', () => {
  const parts = systems.flatMap(({ roles }) => roles).flatMap((role) => [role, ...role.protocols]);
  const names = new Set(
    [
      ...systems.flatMap(({ roles, adversaries = [] }) => [...roles, ...adversaries]).map(({ name }) => name),
      ...parts.flatMap(({ records = {}, measures = [], invariants = [], phrases = [] }) => [
        ...Object.keys(records),
        ...[...measures, ...invariants, ...phrases].map(({ name }) => name),
      ]),
      ...parts.flatMap((part) => ('messages' in part ? part.messages.map(({ kind }) => kind) : [])),
    ].filter((name) => !otherwiseUsed.has(name)),
  );
  expect(names.size).toBeGreaterThan(100);
  const files = frameworkFiles.filter((file) => /\.tsx?$/u.test(file) && !registryFiles.includes(file));
  // A simulated machine has the client of TLS, and /dev/zero.
  const isOfMachine = (file: string, word: string): boolean =>
    file.startsWith('src/programs/') && (word === 'client' || word === 'zero');
  // The hunts that earlier releases stored have the accuracy of each attack, without the name of that measure.
  const isOfStoredHunt = (file: string, word: string): boolean =>
    file === 'src/report/hunt/attacks.ts' && word === 'accuracy';
  const found = files.flatMap((file) =>
    readFileSync(join(root, file), 'utf8')
      .split('\n')
      .flatMap((line, index) =>
        (/^\s*(?:\*|\/\/|\/\*\*)/u.test(line) ? [] : Array.from(line.matchAll(/'([^']+)'/gu), ([, word]) => word!))
          .filter((word) => names.has(word) && !isOfMachine(file, word) && !isOfStoredHunt(file, word))
          .map((word) => `${file}:${index + 1}: '${word}'`),
      ),
  );
  expect(found).toEqual([]);
});
