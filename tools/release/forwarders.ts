/** Writes the modules behind the wildcard of `exports`: one for each former import path, and no other. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { formerPaths } from '../../src/scenario/former-paths.ts';

export function writeForwarders(dist: string): void {
  cpSync(new URL('../../src/former-paths.txt', import.meta.url), join(dist, 'former-paths.txt'));
  for (const [path, module] of formerPaths()) {
    const name = path.replace('orrery/', 'former/');
    const text = `export * from '${posix.relative(posix.dirname(name), module)}.js';\n`;
    mkdirSync(dirname(join(dist, name)), { recursive: true });
    for (const extension of ['.js', '.d.ts']) writeFileSync(join(dist, name + extension), text);
  }
}
