export { savedForms } from './saved-forms.ts';
