/** One page for each entry point. Pages name no source file or line, so they change only when the API does. */
import { readFileSync } from 'node:fs';
import { load } from './plugin.mjs';

const { paths } = JSON.parse(readFileSync(new URL('../../tsconfig.json', import.meta.url), 'utf8')).compilerOptions;
// The worker exports nothing, and the pages of the systems describe the modules that they offer as libraries.
const documented = Object.values(paths)
  .map(([source]) => `../../${source}`)
  .filter((source) => readFileSync(new URL(source, import.meta.url), 'utf8').includes('@module'));

export default {
  name: 'API',
  // A name is documented in the first module that has it, and `orrery` repeats some of `orrery/ml`.
  entryPoints: documented.toReversed(),
  out: '../../docs/reference/api',
  plugin: ['typedoc-plugin-markdown', load],
  readme: 'introduction.md',
  mergeReadme: true,
  theme: 'compact',
  router: 'module',
  flattenOutputFiles: true,
  sortEntryPoints: false,
  sort: ['source-order'],
  // CI checks the types, with the project's own compiler.
  skipErrorChecking: true,
  validation: { notExported: false },
  treatWarningsAsErrors: true,
  logLevel: 'Warn',
  disableSources: true,
  excludeExternals: true,
  excludeInternal: true,
  excludeProtected: true,
  hidePageHeader: true,
  // TypeDoc and GitHub number headings of the same name differently.
  useHTMLAnchors: true,
  useCodeBlocks: true,
  expandParameters: true,
  expandObjects: true,
  indexFormat: 'table',
  parametersFormat: 'none',
  interfacePropertiesFormat: 'table',
  classPropertiesFormat: 'table',
  typeAliasPropertiesFormat: 'table',
  typeDeclarationFormat: 'table',
  typeDeclarationVisibility: 'compact',
  tableColumnSettings: {
    hideDefaults: true,
    hideInherited: true,
    hideModifiers: true,
    hideOverrides: true,
    hideSources: true,
  },
};
