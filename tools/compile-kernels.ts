/** `npm run assembly`: compiles anew what is written in AssemblyScript. */
import { writeFileSync } from 'node:fs';
import { assemblyModules, compiledText } from '../test/support/learning/compiled-kernels.ts';

for (const one of assemblyModules) writeFileSync(one.file, await compiledText(one));
