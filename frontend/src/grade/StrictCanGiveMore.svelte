<script lang="ts">
  /** "Strict" sounds like fewer points, which it need not be. */
</script>

<p class="quiet small">
  <strong>Why can Strict give more points?</strong> It checks more, but divides the same total into smaller parts. One mistake
  can cost a whole official check and only a small strict one.
</p>
