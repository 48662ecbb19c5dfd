/** Which files of a project a run folder gets, and which it never does. */
import { cpSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { limits } from '../../src/kernel/limits.ts';
import {
  copiesOfRoles,
  isSecret,
  storedRolesAt,
  unchangedOriginal,
  type RoleCopies,
} from '../../src/scenario/roles/stored-roles.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

function write(folder: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}

const namesOf = ({ files }: RoleCopies): string[] => files.map(({ name }) => name).sort();

/** Puts copies where a run would. */
const store = (run: string, { files }: RoleCopies): void =>
  write(run, Object.fromEntries(files.map(({ name, bytes }) => [name, new TextDecoder().decode(bytes)])));

it("the files of a language model's tokenizer are no secrets, and those of access tokens are", () => {
  const vocabulary = ['tokenizer.json', 'tokenization.py', 'added_tokens.json', 'special_tokens_map.json'];
  const secrets = ['token', 'tokens.json', 'hf_token.txt', 'tokenizer-token.json', 'special_token.txt'];
  expect([...vocabulary, ...secrets].filter(isSecret)).toEqual(secrets);
});

describe('the copies of role files', () => {
  it('are those of the project that a role loads, and no secret, package or file from elsewhere', () => {
    const root = temporaryFolder();
    const project = join(root, 'project');
    write(root, {
      'project/package.json': '{ "type": "module" }',
      'project/a/role.ts': `
        import './beside.ts'; import x from '../table.json' with { type: 'json' };
        import '../node_modules/p/p.js'; import '../../elsewhere.ts';
        import keys from './api-token.json' with { type: 'json' }; new URL('../.env', import.meta.url); import './not-there.ts';`,
      'project/a/beside.ts': "export * from './role.ts';",
      'project/table.json': '{}',
      'project/node_modules/p/p.js': '',
      'project/a/api-token.json': '{}',
      'project/.env': 'SECRET=1',
      'project/a/unused.ts': '',
      'elsewhere.ts': '',
    });
    const copies = copiesOfRoles(
      { role: join(project, 'a', 'role.ts') },
      join(project, 'runs', 'x', '1'),
      join(project, 'x.yaml'),
    );
    expect(namesOf(copies)).toEqual(['roles/a/beside.ts', 'roles/a/role.ts', 'roles/package.json', 'roles/table.json']);
    expect(copies.paths).toEqual({ role: './roles/a/role.ts' });
    expect(copies.notes).toEqual([expect.stringMatching(/^Not copied into the run folder, .* and others\.$/u)]);
  });

  it('have the modules about tokens and shared secrets, and none that holds some', () => {
    const root = temporaryFolder();
    const names = [
      'token-ring.ts',
      'token.ts',
      'secret-sharing.ts',
      'private-sets.js',
      'secrets.ts',
      'api.credentials.ts',
      '.hidden.ts',
      'api-key.ts',
    ];
    const text = names.map((name) => `import './${name}';`).join(' ');
    write(root, { 'package.json': '{}', 'role.ts': text, ...Object.fromEntries(names.map((name) => [name, ''])) });
    const copies = copiesOfRoles({ role: join(root, 'role.ts') }, join(root, 'run'), join(root, 'x.yaml'));
    const copied = ['package.json', 'private-sets.js', 'role.ts', 'secret-sharing.ts', 'token-ring.ts', 'token.ts'];
    expect(namesOf(copies)).toEqual(copied.map((name) => `roles/${name}`));
  });

  it('have the files that only sound like secrets, and none that people keep some in', () => {
    const root = temporaryFolder();
    const harmless = ['environment.json', 'events.json', 'inventory.csv', 'keyed.json', 'weights.bin'];
    const secret = [
      '.env.local',
      'prod.env',
      'env.json',
      '.npmrc',
      'passwd',
      'Passwords.txt',
      'apikey.txt',
      'api_keys.json',
      'id_ed25519',
      'server.pem',
      'server.key',
      'service-account.json',
      'client_secret.json',
    ];
    const text = [...harmless, ...secret].map((name) => `new URL('./${name}', import.meta.url);`).join(' ');
    write(root, {
      'package.json': '{}',
      'role.ts': text,
      ...Object.fromEntries([...harmless, ...secret].map((name) => [name, ''])),
    });
    const copies = copiesOfRoles({ role: join(root, 'role.ts') }, join(root, 'run'), join(root, 'x.yaml'));
    expect(namesOf(copies)).toEqual([...harmless, 'package.json', 'role.ts'].sort().map((name) => `roles/${name}`));
  });

  it('are none where they would be too large, or the role itself is not of the project', () => {
    const root = temporaryFolder();
    write(root, {
      'project/package.json': '{}',
      'project/large.ts': ' '.repeat(limits.storedRoleBytesMax + 1),
      'other.ts': '',
    });
    for (const [file, why] of [
      ['project/large.ts', 'exceeds the limit'],
      ['other.ts', 'outside of'],
    ] as const) {
      const copies = copiesOfRoles({ role: join(root, file) }, join(root, 'run'), join(root, 'project', 'x.yaml'));
      expect(copies).toEqual({ files: [], paths: {}, notes: [expect.stringContaining(why)], ignored: [] });
    }
  });

  it('lead to their originals as long as all of those are unchanged, also from the copy of a copy', () => {
    const root = temporaryFolder();
    write(root, { 'project/package.json': '{}', 'project/role.ts': "import './words.ts';", 'project/words.ts': 'one' });
    const original = join(root, 'project', 'role.ts');
    const runs = ['project/runs/x/1', 'project/runs/x/1-branch-1', 'away/run'].map((name) => join(root, name)) as [
      string,
      string,
      string,
    ];
    let from = original;
    for (const run of runs) {
      store(run, copiesOfRoles({ role: from }, run, join(root, 'project', 'x.yaml')));
      from = join(run, 'roles', 'role.ts');
    }
    const originals = (): (string | undefined)[] =>
      runs.map((run) => {
        const copy = join(run, 'roles', 'role.ts');
        return unchangedOriginal(copy, storedRolesAt(copy)!);
      });
    expect(originals()).toEqual([original, original, original]);
    writeFileSync(join(root, 'project', 'words.ts'), 'two');
    expect(originals()).toEqual([undefined, undefined, undefined]);
    expect(storedRolesAt(original)).toBeUndefined();
    cpSync(runs[0], join(root, 'moved'), { recursive: true });
    renameSync(join(root, 'project'), join(root, 'gone'));
    const moved = join(root, 'moved', 'roles', 'role.ts');
    expect(unchangedOriginal(moved, storedRolesAt(moved)!)).toBeUndefined();
  });
});
