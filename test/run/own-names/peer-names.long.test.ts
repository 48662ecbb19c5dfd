/** Names that peers and vaults use stay free for a user's roles, sections, messages, timers and properties. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const sourceOf = (name: string): string => `import { Count, protocol, role } from 'orrery';
const observations = { 'chat-read': {}, 'key-owned': {}, 'peer-started': {}, 'session-opened': {} };
export const own = role('${name}', {
  protocol: protocol('${name}', { messages: { Sealed: { session: Count } }, observations, options: { size: Count } }),
  properties: ['secret', 'agreement'].map((name) =>
    ({ name, kind: 'sometimes', watches: ['key-owned'], start: () => null, observe: () => ({ applies: true, holds: true }) })),
  start: (node) => node.after('1s', 'operation'),
  timers: { operation: (node) => node.send('${name}-00', 'Sealed', { session: node.options.size }) },
  on: { Sealed: (_, node) => Object.keys(observations).forEach((kind) => node.observe(kind)) },
});
`;

test.each(['peer', 'proxy', 'chat', 'work', 'sessions', 'cryptography'])(
  'an own role and section named %s',
  async (name) => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'package.json'), '{}');
    writeFileSync(join(folder, 'own.ts'), sourceOf(name));
    writeFileSync(
      join(folder, 'own.yaml'),
      `name: own
roles: { ${name}: ./own.ts }
nodes: { ${name}: 2 }
${name}: { size: 3 }
expect: [sometimes: chat-read, sometimes: secret, sometimes: agreement]
`,
    );
    for (const line of [
      'run own.yaml --out run --no-report',
      'replay run',
      'deploy own.yaml --target compose --out out',
    ]) {
      const { exitCode, stderr } = await orreryHere(line.split(' '), { folder });
      expect(exitCode, `${line}\n${stderr}`).toBe(0);
    }
  },
);
