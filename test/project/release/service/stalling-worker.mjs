import { note } from 'wavetank/facts';

note({ type: 'order' });
