/** What `orrery node training approve` tells the owner of a site before the scenario. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { saveRequest } from '../../../../src/apps/learning/trainings/approval.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

test('the request and the refusal of the old name explain a new name, and the request announces its code', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'node.yaml'), 'id: worker-00\nroster: roster.json\ndata: .\n');
  saveRequest(folder, {
    number: 3,
    name: 'second-3',
    digest: 'a',
    scenario: '{"name":"second"}',
    notes: [],
    code: 'b',
  });
  const approve = (...words: string[]) => orreryHere(['node', 'training', 'approve', ...words], { folder });

  const renaming = 'The name "second" was already taken, so this training is named "second-3".';
  expect((await approve()).stdout).toContain(`${renaming}\nIt brings code.`);
  expect(await approve('second')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(renaming) });
});
