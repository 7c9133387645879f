<script lang="ts">
  /** A note that explains why the strict rubric can give more points than the official one, despite its name. */
</script>

<p class="quiet small">
  <strong>Why can Strict give more points?</strong> It checks more, but divides the same total into smaller parts. One mistake
  can cost a whole official check and only a small strict one.
</p>
