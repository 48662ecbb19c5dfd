/** Import this before any module of Orrery, so that `watchChanges` sees as many changes here as in a new process. */
import { wrapFunctions } from './changes.ts';

wrapFunctions();
