/**
 * Resolves `orrery` to the sources in tests that Node loads by itself, as the alias of vitest.config.ts does in the
 * others.
 */
import { registerHooks } from 'node:module';

const index = new URL('../../src/index.ts', import.meta.url).href;

registerHooks({ resolve: (specifier, context, next) => next(specifier === 'orrery' ? index : specifier, context) });
