import { expect, it } from 'vitest';
import { envVariables } from '../../../../runtime-node/tester/init/saved-variables.js';
import { said } from './projects.js';

it.each(['A=1\n  \nB=2', 'A=1\n  # a comment\nB=2', 'A=1\rB=2\r', '\ufeffexport A="1" # one\r\nB: 2'])(
  'init and a program get both variables of %j',
  async (text) => {
    const files = { 'main.js': 'say(process.env.A, process.env.B);', 'a.env': text };

    expect(envVariables(['A=0', text])).toEqual({ A: '1', B: '2' });
    expect(await said(files, () => ({ envFiles: ['a.env'] }))).toEqual(['1 2']);
  },
);
