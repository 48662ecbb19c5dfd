/** Role files: which role is taken from one, and what its digest covers. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../src/kernel/encoding/bytes.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { importKnownRole, importRole, roleFileDigest } from '../../src/scenario/roles/role-files.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const registerFile = fileURLToPath(new URL('../../examples/single-copy-register.ts', import.meta.url));

describe('a role file', () => {
  it('may export several roles, each of which is found by its name', async () => {
    for (const name of ['single-copy-server', 'register-client']) {
      expect(await importKnownRole(registerFile, name)).toMatchObject({ name });
    }
    expect(await importRole(registerFile, 'nobody')).toMatch(
      /^exports no role "nobody", but "register-client", "single-copy-server"$/u,
    );
    await expect(importKnownRole(join(registerFile, '..', 'none.ts'), 'nobody')).rejects.toThrow(
      /none\.ts does not exist$/u,
    );
  });

  it('that has changed since it was imported is refused, because its old code would run', async () => {
    const path = join(temporaryFolder(), 'role.ts');
    writeFileSync(path, 'export default 1;\n');
    expect(await importRole(path, 'mine')).toMatch(/^has no role/u);
    writeFileSync(path, 'export default 2;\n');
    expect(await importRole(path, 'mine')).toBe('has changed since this Orrery read it: restart Orrery');
  });

  it('is told apart by what it imports by path, however far away, and by nothing else', () => {
    const folder = temporaryFolder();
    const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
    const digest = (): string => toHex(roleFileDigest(join(folder, 'role.ts')));
    write('alone.ts', 'export default 1;\n');
    expect(roleFileDigest(join(folder, 'alone.ts'))).toEqual(
      sha256Node(new TextEncoder().encode('export default 1;\n')),
    );
    mkdirSync(join(folder, 'parts'));
    write(
      'role.ts',
      "// taken from './parts'\nimport { words } from './words.ts';\nexport * from './gone.ts';\nexport default words;\n",
    );
    write('words.ts', "import './role.ts';\nexport const words = await import('./far.ts');\n");
    write('far.ts', 'export const far = 1;\n');
    write('beside.ts', 'export const beside = 1;\n');
    const before = digest();
    write('beside.ts', 'export const beside = 2;\n');
    expect(digest()).toBe(before);
    write('far.ts', 'export const far = 2;\n');
    const changed = digest();
    expect(changed).not.toBe(before);
    write('words.ts', "import './role.ts';\nexport const words = 1;\n");
    expect([before, changed]).not.toContain(digest());
  });
});
