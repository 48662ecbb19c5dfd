/** The page that a live peer serves to its owner. */
import { render, type JSX } from 'preact';
import { followTheme } from '../state/theme.ts';
import { Chats } from './chats.tsx';
import { Console } from './console.tsx';
import { Connect, Peers } from './peers.tsx';
import { Settings } from './settings.tsx';
import { follow, outage, takeToken, view } from './state.ts';
import { TrainingPanel } from './training.tsx';

function App(): JSX.Element {
  const shown = view.value;
  return (
    <>
      <header>
        <h1>Orrery peer</h1>
        {shown && (
          <p>
            <small>Your fingerprint</small> <code>{shown.node.fingerprint}</code>
          </p>
        )}
      </header>
      {outage.value !== '' && (
        <p class="banner" role="alert">
          {outage.value}
        </p>
      )}
      {shown && (
        <main>
          <div class="column">
            <Connect {...shown} />
            <Peers {...shown} />
            <Console />
          </div>
          <Chats {...shown} />
          <div class="column">
            <TrainingPanel {...shown} />
            <Settings {...shown} />
          </div>
        </main>
      )}
    </>
  );
}

followTheme();
takeToken();
addEventListener('hashchange', takeToken);
render(<App />, document.body);
void follow();
