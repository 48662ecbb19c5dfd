/** Import this before any module of Orrery, so that `watchChanges` sees as many changes here as in a new process. */
import { wrapForGood } from './changes.ts';

wrapForGood();
