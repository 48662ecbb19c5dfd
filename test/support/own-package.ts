/**
 * Resolves the package's entry points to their sources in tests that Node loads by itself, as the aliases of
 * vitest.config.ts do in the others.
 */
import { registerHooks } from 'node:module';
import { entrySources } from './releases/entry-sources.ts';

registerHooks({ resolve: (specifier, context, next) => next(entrySources.get(specifier) ?? specifier, context) });
