import { readFileSync } from 'node:fs';

const file = new URL('../../../tsconfig.json', import.meta.url);
const { paths } = JSON.parse(readFileSync(file, 'utf8')).compilerOptions as { paths: Record<string, [string]> };

/** By entry point, such as `orrery/testing`: the address of its source, as the type check has it. */
export const entrySources: ReadonlyMap<string, string> = new Map(
  Object.entries(paths).map(([name, [source]]) => [name, new URL(source, file).href]),
);
